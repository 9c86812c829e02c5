---
argument_specs:
  main:
    short_description: Configure apt, image downloads and restic for an HTTP proxy
    description:
      - Applies one_http_proxy and one_no_proxy. Without a proxy, removes the role's settings.
    options:
      http_proxy_sources:
        description: >-
          URLs that apt will request before they are in the host's sources. one_no_proxy is applied to them, too. Defaults to C(one_source)
          and C(one_ceph_repository).
        type: list
        elements: str
