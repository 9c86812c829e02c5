"""Simulated VMs for OpenNebula's monitoring."""
