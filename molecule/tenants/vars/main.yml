---
# What the scenario adds to molecule/hyperconverged/inventory. lab/services sets up the servers.
lab_services: "{{ lab_subnet | ansible.utils.nthhost(20) }}"
lab_services_ca: /var/lib/nebula-lab/{{ lab_name }}/hosts/services/root/etc/lab/ca.crt
lab_password: Lab-0nly-passw0rd

one_groups:
  research:
    ADMINS: [alice]
    QUOTA: {VMS: "{{ lab_research_vms | default(3) }}"}
    NETWORKS: [lan, research]
    SECURITY_GROUPS: [web]
    IMAGES: [blank]
    TEMPLATES: [research]
  sales:
    ADMINS: [bob]
    NETWORKS: [lan, sales]
    SECURITY_GROUPS: [web]
    IMAGES: [blank]
    TEMPLATES: [sales]
lab_users:
  alice: {GROUPS: [research], PASSWORD: "{{ lab_password }}"}
  bob: {GROUPS: [sales], PASSWORD: "{{ lab_password }}"}
one_users: "{{ lab_users | combine(lab_more_users | default({})) }}"

one_vm_isolation: true
one_security_groups:
  web:
    RULE:
      - {PROTOCOL: TCP, RULE_TYPE: inbound, RANGE: "{{ lab_web_ports | default('80') }}"}
      - {PROTOCOL: ALL, RULE_TYPE: outbound}
# The private networks share a subnet, so that only their VXLAN IDs keep them apart.
one_networks:
  lan:
    VN_MAD: fw
    BRIDGE: br0
    SECURITY_GROUPS: [web]
    AR: {TYPE: IP4, IP: "{{ lab_subnet | ansible.utils.nthhost(170) }}", SIZE: 20}
  research: {VN_MAD: vxlan, PHYDEV: br0, VLAN_ID: 101, MTU: 1450, GUEST_MTU: 1450, AR: {TYPE: IP4, IP: 198.51.100.10, SIZE: 10}}
  sales: {VN_MAD: vxlan, PHYDEV: br0, VLAN_ID: 102, MTU: 1450, GUEST_MTU: 1450, AR: {TYPE: IP4, IP: 198.51.100.20, SIZE: 10}}
one_images:
  blank: {TYPE: DATABLOCK, SIZE: 4, FORMAT: raw, DEV_PREFIX: vd}
  research: {TYPE: DATABLOCK, SIZE: 4, FORMAT: raw, UNAME: alice, GNAME: research}
  sales: {TYPE: DATABLOCK, SIZE: 4, FORMAT: raw, UNAME: bob, GNAME: sales}
one_templates:
  research:
    CPU: 0.1
    MEMORY: 96
    DISK: {IMAGE: blank}
    NIC: [{NETWORK: lan, MODEL: virtio}, {NETWORK: research, MODEL: virtio}]
    OS: &os {KERNEL: /srv/guest/kernel, INITRD: /srv/guest/initrd, KERNEL_CMD: quiet no_timer_check}
  sales:
    CPU: 0.1
    MEMORY: 96
    DISK: {IMAGE: blank}
    NIC: [{NETWORK: lan, MODEL: virtio}, {NETWORK: sales, MODEL: virtio}]
    OS: *os

one_ldap:
  - servers: ["ldaps://{{ lab_services }}:1636"]
    ca_certificate: "{{ lookup('ansible.builtin.file', lab_services_ca) }}"
    schema: rfc2307bis
    timeout_s: 20
    base: dc=example,dc=test
    bind_dn: cn=cloud,cn=Users,dc=example,dc=test
    bind_password: "{{ lab_bind_password | default(lab_password) }}"
    groups: {research: "cn=research,cn=Users,dc=example,dc=test"}
  - servers: ["ldaps://{{ lab_services }}"]
    ca_certificate: "{{ lookup('ansible.builtin.file', lab_services_ca) }}"
    schema: ad
    timeout_s: 20
    base: DC=lab,DC=test
    bind_dn: CN=cloud,CN=Users,DC=lab,DC=test
    bind_password: "{{ lab_password }}"
    groups: {research: "CN=research,CN=Users,DC=lab,DC=test"}

one_service_name: cloud.lab.test
one_acme_directory: https://{{ lab_services }}:14000/dir
one_acme_email: ops@lab.test
one_acme_ca: "{{ lab_services_ca }}"

one_oned_settings: {SHOWBACK_ONLY_RUNNING: "YES"}
one_monitord_settings: {PROBES_PERIOD: {SYSTEM_HOST: 900}}
one_kvm_settings: {DISK: {DISCARD: ignore}}

# The tests run no mail server.
one_alert_email: []
one_smtp_server: ""
one_smtp_user: ""
one_smtp_password: ""
