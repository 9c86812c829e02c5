---
argument_specs:
  variables:
    short_description: Copy VM logs from all front-ends to the web hosts
    description:
      - OpenNebula writes VM logs on the leader, but the web interface reads them from its own host. Each front-end therefore sends its logs
        to every web host, which merges them.
      - Needs the keys of the role oneadmin_ssh.
    options:
      vm_logs_web_servers:
        description: >-
          The web hosts that receive VM logs. Defaults to the web hosts if
          they run FireEdge, and otherwise none.
        type: list
        elements: str
