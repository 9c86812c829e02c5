"""Request routing tests with the roles' own templates, a real HAProxy and fake front-ends."""
