---
# Three hosts that each run everything, with a blank disk for Ceph. Any one of them may fail.
frontends:
  hosts:
    one1: {ansible_host: 192.0.2.11, one_ceph_disks: [/dev/sdb]}
    one2: {ansible_host: 192.0.2.12, one_ceph_disks: [/dev/sdb]}
    one3: {ansible_host: 192.0.2.13, one_ceph_disks: [/dev/sdb]}
ceph_hosts: {hosts: {one1: {}, one2: {}, one3: {}}}
nodes: {children: {frontends: {}}}
one_web_hosts: {children: {frontends: {}}}
caches: {children: {frontends: {}}}
balancers: {hosts: {one1: {}, one2: {}}}
