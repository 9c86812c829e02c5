---
# The owner of the VM on a real OpenNebula.
one_groups:
  research:
    QUOTA: {VMS: 3}
    NETWORKS: [lan]
    IMAGES: [records]
    TEMPLATES: [recorder]
one_users:
  alice: {GROUPS: [research], PASSWORD: Lab-0nly-passw0rd}
