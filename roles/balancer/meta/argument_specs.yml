---
argument_specs:
  main:
    short_description: Install TLS load balancers in front of the web hosts and front-ends
    description:
      - Installs HAProxy with active health checks. With a virtual IP, also installs keepalived, which assigns it to one load balancer.
    options:
      balancer_hosts:
        description: The load balancers. The first has the highest VRRP priority.
        type: list
        elements: str
        default: !unsafe "{{ 'balancers' | nebula.ha.staying }}"
      balancer_packages:
        description: Packages to install. keepalived is added if there is a virtual IP.
        type: list
        elements: str
        default:
          - haproxy
          - iproute2
          - python3-cryptography
      balancer_address:
        description: Address at which other hosts reach this host.
        type: str
        default: !unsafe "{{ 'one_address' | nebula.ha.setting }}"
      balancer_floating_address:
        description: The virtual IP. If empty, users connect to a single load balancer's own address.
        type: str
        default: !unsafe "{{ 'one_floating_address' | nebula.ha.setting }}"
      balancer_user_address:
        description: The address that users connect to.
        type: str
        default: !unsafe "{{ balancer_floating_address or balancer_address }}"
      balancer_name:
        description: DNS name that users connect to, for the certificate.
        type: str
        default: !unsafe "{{ 'one_service_name' | nebula.ha.setting }}"
      balancer_web_port:
        description: Port of the web interface, with TLS.
        type: int
        default: !unsafe "{{ 'one_web_port' | nebula.ha.setting }}"
      balancer_redirect_port:
        description: HTTP port that redirects to HTTPS.
        type: int
        default: 80
      balancer_api_port:
        description: TLS port of the API, routed to the leader.
        type: int
        default: !unsafe "{{ 'one_api_port' | nebula.ha.setting }}"
      balancer_api_read_port:
        description: TLS port for read-only API calls, routed to any front-end that can serve reads.
        type: int
        default: !unsafe "{{ 'one_api_read_port' | nebula.ha.setting }}"
      balancer_flow_port:
        description: Port of OneFlow, with TLS.
        type: int
        default: !unsafe "{{ 'one_flow_port' | nebula.ha.setting }}"
      balancer_gate_port:
        description: Port of OneGate, which VMs call without TLS.
        type: int
        default: !unsafe "{{ 'one_gate_port' | nebula.ha.setting }}"
      balancer_stats_port:
        description: Loopback port for HAProxy's statistics and keepalived's health check.
        type: int
        default: 8404
      balancer_web_servers:
        description: Hosts that run the web interface.
        type: list
        elements: str
        default: !unsafe "{{ 'sunstones' | nebula.ha.staying }}"
      balancer_web_server_port:
        description: Port of the web interface on the web hosts.
        type: int
        default: !unsafe "{{ 'one_sunstone_port' | nebula.ha.setting }}"
      balancer_console_server_port:
        description: Port of Sunstone's console proxy on the web hosts. FireEdge serves consoles on its main port.
        type: int
        default: 29876
      balancer_api_servers:
        description: Hosts that run oned.
        type: list
        elements: str
        default: !unsafe "{{ 'frontends' | nebula.ha.staying }}"
      balancer_status_servers:
        description: Hosts that serve the status page at /status/.
        type: list
        elements: str
        default: !unsafe "{{ 'frontends' | nebula.ha.staying if __one_exporters else [] }}"
      balancer_api_server_port:
        description: Port of oned on the front-ends.
        type: int
        default: !unsafe "{{ 'one_rpc_port' | nebula.ha.setting }}"
      balancer_flow_server_port:
        description: Port of OneFlow on the front-ends.
        type: int
        default: 2474
      balancer_gate_server_port:
        description: Port of OneGate on the front-ends.
        type: int
        default: 5030
      balancer_check_port:
        description: Port of the health agents, which report whether each oned is up and whether it is the leader.
        type: int
        default: !unsafe "{{ 'one_health_port' | nebula.ha.setting }}"
      balancer_check_interval_ms:
        description: Health check interval in milliseconds. After two failed checks, a front-end gets no more calls.
        type: int
        default: 400
      balancer_connections:
        description: Maximum number of concurrent client connections.
        type: int
        default: 4000
      balancer_api_connections:
        description: >-
          Maximum number of concurrent calls from this load balancer to one oned, on each of the two API ports. Further calls are queued. A
          quarter of oned's limit leaves capacity for calls forwarded by followers and for Raft.
        type: int
        default: !unsafe "{{ ['one_rpc_connections' | nebula.ha.setting // 4, 1] | max }}"
      balancer_patience_s:
        description: Seconds that a call which has not reached any server waits for a new leader.
        type: int
        default: !unsafe "{{ 'one_call_patience_s' | nebula.ha.setting }}"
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
        description: PEM file on the controller with the certificate and chain. If empty, the cloud's CA issues a certificate.
        type: str
        default: !unsafe "{{ 'one_certificate' | nebula.ha.setting }}"
      balancer_certificate_key:
        description: PEM file on the controller with the certificate's private key.
        type: str
        default: !unsafe "{{ 'one_certificate_key' | nebula.ha.setting }}"
      balancer_certificate_names:
        description: Additional DNS names or IP addresses for a generated certificate.
        type: list
        elements: str
        default: []
      balancer_certificate_days:
        description: Validity of a generated certificate in days.
        type: int
        default: 365
      balancer_certificate_renew_days:
        description: A run renews a generated certificate that expires within this many days.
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
