---
# The one place that lists versions. Files that must repeat one (galaxy.yml, requirements.yml, requirements.in,
# meta/runtime.yml, lab/standin/packages) are compared with it by tests/lint/test_versions.py. What holds for a release series of OpenNebula
# stands in plugins/module_utils/_opennebula/series.py.

standin: 6.10.5-1+standin1

# The S3 server of the scenario `vm-operations`: conda-forge's minio-server.
minio: "2025.01.20.14.49.07"

debian: bookworm
# The checkout needs the Python of .python-version. The collection also runs on these: under the oldest ansible-core, and on hosts.
python_controller: "3.11"
python_target: "3.11"

ansible_core: ">=2.19.0"
ansible_core_tested: 2.22.1

# Bounds for users, who install from Galaxy; the wheel carries one version of each for machines without Galaxy.
collections:
  ansible.mariadb: ">=6.0.2,<7.0.0"
  ansible.posix: ">=2.1.0,<3.0.0"
  community.crypto: ">=3.0.5,<4.0.0"
  community.general: ">=11.4.2,<15.0.0"

collections_wheel:
  name: ansible
  version: 15.1.0
  python: "3.13"
  sha256: 41746068bc0a87f9d574af37a2ad0666731e173ba6c92757643979db59c0f4d9
  also:  # not for users, or brought by one of those above
    - ansible.utils  # the lab's inventories compute addresses
    - community.library_inventory_filtering_v1  # community.general asks for it

# The last commit of each format of what the collection installs on hosts. For each, the scenario `takeover` deploys that commit with the
# inventory in molecule/takeover/formatN, ports it and runs the current site.yml. Formats with equal inventories share a directory.
formats:
  1: 7bb42d9666ad
  2: ff3f832475c8
  3: 9fb59bd33123
  4: f25e8039adb2
  5: 33a748095d12
  6: bb0f8a9320e7
  7: 6f405c21e478
  8: 90cd343a1595
