---
argument_specs:
  main:
    short_description: Configure OpenNebula's apt repository with its signing key and version pins
    description:
      - Needs the facts C(distribution) for upstream's repository.
    options:
      repository_version:
        description: >-
          A release, or C(X.Y) for a series. Unless a release is given, preflight selects one. apt is pinned to it. Defaults to
          C(one_version).
        type: str
      repository_source:
        description: C(upstream), a URL, or an absolute directory on the hosts. Defaults to the cloud's C(one_source).
        type: str
      repository_allow_standin:
        description: Accept the test double of the lab. Defaults to the cloud's C(one_allow_standin).
        type: bool
      repository_exclusive:
        description: >-
          Whether to remove other apt entries for this repository, which a manually installed cloud has. This is always done on a host
          without OpenNebula. Defaults to C(one_adopt).
        type: bool
      repository_installs:
        description: >-
          Whether to install the packages of all of a new host's roles in one apt call, as C(nebula.ha.site) does.
        type: bool
        default: false
      repository_token:
        description: >-
          Repository credentials as C(user:password). They are stored in a file that only root can read. Defaults to
          C(one_enterprise_token).
        type: str
        no_log: true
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
        description: >-
          Suite of the apt source. A trailing slash denotes a flat repository. Defaults to C(./) for a directory, and otherwise C(stable).
        type: str
      repository_components:
        description: Components of the apt source. Empty for a flat repository. Defaults to C(opennebula), unless the repository is flat.
        type: str
      repository_key:
        description: >-
          URL, or path on the hosts, of the signing key. Defaults to C(one_source_key), or else upstream's key or C(key.asc) in the
          repository.
        type: str
  variables:
    short_description: Further variables, which are not validated when the role starts
    description:
      - Their defaults need facts or the OpenNebula release, which not every run has. Preflight validates them.
    options:
      repository_uri:
        description: >-
          URI of the apt source. Defaults to C(repository_source), or upstream's directory for the release and the operating system.
        type: str
