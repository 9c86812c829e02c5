---
argument_specs:
  main:
    short_description: Install TLS load balancers in front of the web hosts and front-ends
    description:
      - Installs HAProxy with active health checks. With a virtual IP, also installs keepalived, which assigns it to one load balancer.
    options:
      balancer_hosts:
        description: The load balancers. The first has the highest VRRP priority. Defaults to the group C(balancers).
        type: list
        elements: str
      balancer_packages:
        description: Packages to install. keepalived is added if there is a virtual IP.
        type: list
        elements: str
        default:
          - haproxy
          - iproute2
          - python3-cryptography
      balancer_address:
        description: Address at which other hosts reach this host. Defaults to the cloud's C(one_address).
        type: str
      balancer_virtual_ip:
        description: >-
          The virtual IP. If empty, users connect to a single load balancer's own address. Defaults to the cloud's C(one_virtual_ip).
        type: str
      balancer_user_address:
        description: The address that users connect to. Defaults to O(balancer_virtual_ip), or else O(balancer_address).
        type: str
      balancer_name:
        description: DNS name that users connect to, for the certificate. Defaults to the cloud's C(one_service_name).
        type: str
      balancer_web_port:
        description: Port of the web interface, with TLS. Defaults to the cloud's C(one_web_port).
        type: int
      balancer_redirect_port:
        description: HTTP port that redirects to HTTPS.
        type: int
        default: 80
      balancer_api_port:
        description: TLS port of the API, routed to the leader. Defaults to the cloud's C(one_api_port).
        type: int
      balancer_api_read_port:
        description: >-
          TLS port for read-only API calls, routed to any front-end that can serve reads. Defaults to the cloud's C(one_api_read_port).
        type: int
      balancer_flow_port:
        description: Port of OneFlow, with TLS. Defaults to the cloud's C(one_flow_port).
        type: int
      balancer_gate_port:
        description: Port of OneGate, which VMs call without TLS. Defaults to the cloud's C(one_gate_port).
        type: int
      balancer_stats_port:
        description: Loopback port for HAProxy's statistics and keepalived's health check.
        type: int
        default: 8404
      balancer_web_servers:
        description: Hosts that run the web interface. Defaults to the cloud's group C(one_web_hosts).
        type: list
        elements: str
      balancer_web_server_port:
        description: Port of the web interface on the web hosts. Defaults to the cloud's C(one_sunstone_port).
        type: int
      balancer_console_server_port:
        description: Port of Sunstone's console proxy on the web hosts. FireEdge serves consoles on its main port.
        type: int
        default: 29876
      balancer_api_servers:
        description: Hosts that run oned. Defaults to the cloud's group C(frontends).
        type: list
        elements: str
      balancer_status_servers:
        description: >-
          Hosts that serve the status page at /status/. Defaults to the front-ends if the hosts run exporters, and otherwise none.
        type: list
        elements: str
      balancer_api_server_port:
        description: Port of oned on the front-ends, if the API gate is off. Defaults to C(one_rpc_port).
        type: int
      balancer_flow_server_port:
        description: Port of OneFlow on the front-ends.
        type: int
        default: 2474
      balancer_gate_server_port:
        description: Port of OneGate on the front-ends.
        type: int
        default: 5030
      balancer_check_port:
        description: >-
          Port of the health agents, which report whether each oned is up and whether it is the leader. Defaults to the cloud's
          C(one_health_port).
        type: int
      balancer_check_interval_ms:
        description: Health check interval in milliseconds. After two failed checks, a front-end gets no more calls.
        type: int
        default: 400
      balancer_connections:
        description: Maximum number of concurrent client connections.
        type: int
        default: 4000
      balancer_client_connections:
        description: >-
          Maximum number of connections, and of requests in progress, from one address. Raise it if
          hundreds of users share an address; 0 means no limit. Defaults to a quarter of O(balancer_connections).
        type: int
      balancer_api_connections:
        description: >-
          Maximum number of concurrent reads, and of writes, that an API gate sends to its oned. Without the gates, that of calls from this
          load balancer on each API port. Further calls are queued. The rest of oned's limit is for calls forwarded by followers and for
          Raft. Defaults to a quarter of C(one_rpc_connections).
        type: int
      balancer_leader_wait_s:
        description: >-
          Seconds that a call which has not reached any server waits for a new leader. Defaults to the cloud's C(one_leader_wait_s).
        type: int
      balancer_waiting_calls:
        description: Maximum number of calls per port that wait for a leader. Further calls get status 503.
        type: int
        default: 1000
      balancer_timeout_s:
        description: Request timeout in seconds.
        type: int
        default: 300
      balancer_long_timeout_s:
        description: Timeout in seconds for the end of an upload, while oned copies the image, and for an idle console.
        type: int
        default: 21600
      balancer_hsts_s:
        description: HSTS max-age in seconds.
        type: int
        default: 31536000
      balancer_certificate:
        description: >-
          PEM file on the controller with the certificate and chain. If empty, the cloud's CA issues a certificate. Defaults to
          the cloud's C(one_certificate).
        type: str
      balancer_certificate_key:
        description: PEM file on the controller with the certificate's private key. Defaults to the cloud's C(one_certificate_key).
        type: str
      balancer_certificate_names:
        description: Additional DNS names or IP addresses for a generated certificate.
        type: list
        elements: str
        default: []
      balancer_acme_names:
        description: Additional DNS names for the ACME certificate.
        type: list
        elements: str
        default: []
      balancer_acme_options:
        description: Additional global options for lego, such as C(--dns.resolvers=192.0.2.53:53). All local users can see them.
        type: list
        elements: str
        default: []
      balancer_certificate_days:
        description: Validity of a generated certificate in days. More than 825 count as 825.
        type: int
        default: 365
      balancer_certificate_renew_days:
        description: A load balancer replaces a generated certificate this many days before it expires.
        type: int
        default: 60
      balancer_vrrp_id:
        description: VRRP router ID (1 to 255), which must be unique in the network.
        type: int
        default: 51
      balancer_vrrp_interval:
        description: Seconds between VRRP advertisements. The standby takes over after a little more than three missed intervals.
        type: float
        default: 0.5
      balancer_drain_host:
        description: For C(tasks_from=drain), the backend host to change.
        type: str
        default: ''
      balancer_drain_state:
        description: >-
          For C(tasks_from=drain). C(drain) lets current requests finish, C(maint) removes the host immediately, and C(ready) restores it.
        type: str
        choices:
          - drain
          - maint
          - ready
        default: drain
      balancer_drain_backend:
        description: For C(tasks_from=drain), the backends to change, C(web) or C(api) (oned, OneFlow and OneGate). Empty means both.
        type: str
        choices:
          - ''
          - web
          - api
        default: ''
      balancer_drain_timeout_s:
        description: For C(tasks_from=drain), seconds to wait for the host to drain.
        type: int
        default: 60
  drain:
    short_description: Drain a backend host on the load balancers, or restore it
    description:
      - Runs on the load balancers. The state lasts until HAProxy is reloaded or restarted.
    options:
      balancer_drain_host:
        description: The backend host to change.
        type: str
        required: true
      balancer_drain_state:
        description: >-
          For C(tasks_from=drain). C(drain) lets current requests finish, C(maint) removes the host immediately, and C(ready) restores it.
        type: str
        choices:
          - drain
          - maint
          - ready
        default: drain
      balancer_drain_backend:
        description: For C(tasks_from=drain), the backends to change, C(web) or C(api) (oned, OneFlow and OneGate). Empty means both.
        type: str
        choices:
          - ''
          - web
          - api
        default: ''
      balancer_drain_timeout_s:
        description: For C(tasks_from=drain), seconds to wait for the host to drain.
        type: int
        default: 60
