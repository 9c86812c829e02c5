---
# Emulated hosts are ten times slower than real ones. Only timeouts differ from the defaults.
ansible_timeout: 120
ansible_ssh_args: -o ControlMaster=auto -o ControlPersist=600s -o ServerAliveInterval=30
health_timeout_s: 60
frontend_health_timeout_s: 600
fireedge_start_timeout_s: 300
leader_services_timeout_s: 300
rolling_restart_timeout_s: 300
kvm_node_wait_s: 600
maintain_wait_s: 900
