"""Clouds that exist before the collection runs, and what has to outlast their adoption."""
