"""Links and disks that half work, and the load by which their effect is judged."""
