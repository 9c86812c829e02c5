---
argument_specs:
  main:
    short_description: Configure OpenNebula's apt repository with its signing key and version pins
    description:
      - Needs the facts C(distribution) for upstream's repository.
    options:
      repository_version:
        description: A release, or C(X.Y) for a series. Unless a release is given, preflight selects one. apt is pinned to it.
        type: str
        default: !unsafe "{{ 'one_version' | nebula.ha.setting }}"
      repository_source:
        description: C(upstream), a URL, or an absolute directory on the hosts.
        type: str
        default: !unsafe "{{ 'one_source' | nebula.ha.setting }}"
      repository_allow_standin:
        description: Accept the test double of the lab.
        type: bool
        default: !unsafe "{{ 'one_allow_standin' | nebula.ha.setting }}"
      repository_sole:
        description: >-
          Whether to remove other apt entries for this repository, which a manually installed cloud has. This is always done on a host
          without OpenNebula.
        type: bool
        default: !unsafe "{{ 'one_adopt' | nebula.ha.setting }}"
      repository_installs:
        description: >-
          Whether to install the packages of all of a new host's roles in one apt call, as C(nebula.ha.site) does. This is faster than
          one call per role.
        type: bool
        default: false
      repository_token:
        description: Repository credentials as C(user:password). They are stored in a file that only root can read.
        type: str
        no_log: true
        default: !unsafe "{{ 'one_enterprise_token' | nebula.ha.setting }}"
      repository_upstream_url:
        description: URL of OpenNebula's community repository.
        type: str
        default: https://downloads.opennebula.io/repo
      repository_upstream_key:
        description: URL of OpenNebula's signing key.
        type: str
        default: https://downloads.opennebula.io/repo/repo2.key
      repository_enterprise_url:
        description: URL of OpenNebula's enterprise repository, used if a token is set.
        type: str
        default: https://enterprise.opennebula.io/repo
      repository_suite:
        description: Suite of the apt source. A trailing slash denotes a flat repository.
        type: str
        default: !unsafe "{{ './' if repository_source.startswith('/') else 'stable' }}"
      repository_components:
        description: Components of the apt source. Empty for a flat repository.
        type: str
        default: !unsafe "{{ '' if repository_suite.endswith('/') else 'opennebula' }}"
      repository_key:
        description: URL, or path on the hosts, of the signing key.
        type: str
        default: !unsafe >-
          {{ 'one_source_key' | nebula.ha.setting if 'one_source_key' | nebula.ha.setting | length > 0 else
          repository_upstream_key if repository_source == 'upstream' else
          repository_source ~ '/key.asc' }}
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      repository_uri:
        description: URI of the apt source.
        type: str
        default: !unsafe >-
          {{ [repository_upstream_url if repository_token | length == 0 else repository_enterprise_url,
          __repository_folder, ansible_facts['distribution'],
          ansible_facts['distribution_version' if ansible_facts['distribution'] == 'Ubuntu' else 'distribution_major_version']] | join('/')
          if repository_source == 'upstream' else
          'file://' ~ repository_source if repository_source.startswith('/') else repository_source }}
