"""Poll and check a zone from outside, independently of the collection's own client and health evaluation.

Requests come from the lab's bridge, which is in one_trusted_sources in the scenarios' inventories.
"""
