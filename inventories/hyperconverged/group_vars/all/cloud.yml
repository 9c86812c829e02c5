---
ansible_user: admin
ansible_ssh_private_key_file: ~/.ssh/id_ed25519
one_subnet: 192.0.2.0/24
one_virtual_ip: 192.0.2.10
one_bridge: br0
vm_failover_mode: act
kvm_node_cpu_ratio: 4
one_monitoring: true
one_vm_isolation: true
one_networks:
  lan: {VN_MAD: fw, BRIDGE: br0, DHCP: true, AR: {TYPE: IP4, IP: 192.0.2.100, SIZE: 50},
        NETWORK_MASK: 255.255.255.0, GATEWAY: 192.0.2.1, DNS: 192.0.2.1}
# A private network with UPLINK: lan gets a gateway (docs/gateways.md).
one_gateway_uplinks: [lan]
one_images:
  debian: {PATH: "https://cloud.debian.org/images/cloud/trixie/latest/debian-13-generic-amd64.qcow2"}
one_templates:
  small:
    CPU: 1
    VCPU: 1
    MEMORY: 1024
    DISK: {IMAGE: debian}
    NIC: {NETWORK: lan}
    GRAPHICS: {TYPE: VNC, LISTEN: 0.0.0.0}
    CONTEXT:
      NETWORK: true
      SSH_PUBLIC_KEY: "{{ lookup('file', ansible_ssh_private_key_file ~ '.pub', errors='ignore') or '$USER[SSH_PUBLIC_KEY]' }}"
