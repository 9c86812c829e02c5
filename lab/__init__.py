"""Nebula HA's lab: hosts, package sources and a zone on a single server. Not part of the built collection."""
