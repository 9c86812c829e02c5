---
argument_specs:
  variables:
    short_description: Mount the web hosts' upload directories on the front-ends
    description:
      - oned copies an uploaded image from a local path, but any front-end can be the leader and any web host can have the file. Each
        front-end therefore mounts every other web host's upload directory under the same path, read-only over SSH.
      - Needs the keys of the role oneadmin_ssh.
    options:
      uploads_packages:
        description: Packages to install.
        type: list
        elements: str
        default:
          - sshfs
      uploads_web_servers:
        description: The web hosts whose uploaded files the front-ends read. Defaults to the cloud's group C(one_web_hosts).
        type: list
        elements: str
