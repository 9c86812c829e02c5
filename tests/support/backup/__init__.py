"""A backup server, and the backup and restore steps of the scenarios."""
