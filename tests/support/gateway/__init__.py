"""Gateways between network namespaces."""
