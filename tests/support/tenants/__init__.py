"""Act as the tenants of the scenario `tenants`: in the API, in a browser and inside their VMs."""
