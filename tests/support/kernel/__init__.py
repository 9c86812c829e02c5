"""What the scenarios with hosts that have their own kernel share."""
