---
# For users: `ansible-galaxy collection install -r requirements.yml`. `make tools` takes the same from PyPI.
collections:
  - name: ansible.mariadb
    version: ">=6.0.2,<7.0.0"
  - name: ansible.posix
    version: ">=2.1.0,<3.0.0"
  - name: community.crypto
    version: ">=3.0.5,<4.0.0"
  - name: community.general
    version: ">=11.4.2,<15.0.0"
