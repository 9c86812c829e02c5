"""Helpers that report what a playbook run changed, and compare a host before and after it."""
