"""Shared code of the scenarios whose hosts have their own kernel."""
