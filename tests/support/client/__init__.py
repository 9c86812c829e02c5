"""An external load client that writes to and reads from a zone during a fault, and the evaluation of its log."""
