---
release_summary: >-
  The first release. It deploys and operates a highly available OpenNebula 7.4 or 6.10 cloud on three or more hosts, with preflight checks,
  health reports, recovery and optional VM failover. Minor changes and fixes are relative to earlier development versions.
major_changes:
  - site - deploy or update a cloud. New clouds get OpenNebula 7.4; existing ones keep their release unless ``one_version`` selects an
    update.
  - preflight - report all inventory and host errors before any change.
  - health, topology - report problems with stable codes and remedies, as text, JSON, HTML or SVG.
  - recover - repair reported problems, including permanent loss of quorum and a rejected write that blocks 6.10.0.1.
  - remove, maintain - remove hosts, or drain, update and reboot them one at a time.
  - secrets, passwords - generate passwords and a CA, and rotate the passwords in a running cloud.
  - frontend - run three to nine Raft front-ends, rebuild damaged ones, and adopt existing zones (``one_adopt``).
  - health_agent - confirm the leader for load balancers, export Prometheus metrics, and protect the zone from stale leaders.
  - balancer - provide TLS and a virtual IP, and queue API calls during elections (``one_call_patience_s``).
  - fireedge, sunstone, uploads - run the web interface on several hosts, with shared sessions, uploads and consoles.
  - kvm_node - install and register KVM nodes, with UEFI support.
  - datastore, ceph - connect existing shared storage and Ceph. Nodes need shared storage or ``one_images_without_share``.
  - vm_failover - fence a failed node through its BMC or Ceph and restart its VMs. The default mode only reports.
  - resources - create and update the networks, images, templates and datastores declared in the inventory.
  - firewall - restrict each internal port to the hosts that need it.
minor_changes:
  - Add ``one_timing`` for Raft timer profiles, ``one_enterprise_token`` for subscribers, and ``one_workarounds_off``.
  - Shorten runs with fewer tasks and one apt call per new host. A rolling restart stops at the first failure.
  - common - keep ``/etc/hosts`` entries when cloud-init manages the file.
  - frontend - use the virtual IP as the zone endpoint, and support changing all front-end addresses.
  - health - add ``health_looks`` and the codes ``failover_waits``, ``names_lost`` and ``share_nfs3``.
  - logs, vm_logs - rotate logs by size, and show complete VM logs in FireEdge.
  - oned_conf, zone_plan - add the ``files`` option and the ``steps`` result, respectively.
  - packages - wait up to 15 minutes for the apt lock, and name its holder.
  - preflight - accept Debian 13 with OpenNebula 7.4, and check the types of all role variables.
  - preflight - report blocking firewalls and mixed front-end systems, and reject NFS 3 for new clouds.
  - repository - prefer the Node.js from OpenNebula's repository for FireEdge.
  - site - update the nodes' operating system when ``maintain_update`` is set.
  - vm_failover - start a failed node's VMs in parallel, and restart VMs after a node reboots without being fenced.
security_fixes:
  - balancer - a private key inside the ``one_certificate`` file was world-readable on load balancers. Run ``site``, and replace the key if
    other users can log in there.
  - preflight - do not print secrets that fail to render, and warn about passwords in ``one_source`` and ``one_source_key``.
bugfixes:
  - balancer - keep the virtual IP in place when a second load balancer is added.
  - balancer - reject the new call when the queue is full, and do not stall the queue after the host was suspended.
  - balancer - do not repeat modifying Sunstone requests over HTTP/2.
  - balancer, health_agent - finish running calls on a graceful restart, and hold writes until a new leader has replicated its log.
  - balancer, leader_services - bypass HTTP proxies for local checks.
  - common, database - accept a string for ``common_time_sync``, and lower case for ``database_isolation`` without repeated restarts.
  - datastore - recognize mounted sources with a trailing slash, several GlusterFS servers or a Ceph host name.
  - datastore - handle NFS lookup caching, the ``bg`` mount option and leftover ``.monitor`` files.
  - firewall, reset_guard - work without ``netbase``, and restore the rules when ``nftables.service`` starts.
  - frontend - do not start a partly joined server at boot, and resume an interrupted address change.
  - frontend - match whole names in ``frontend_replace_databases``, and leave the endpoint alone if ``frontend_zone_endpoint`` is empty.
  - frontend, kvm_node - install ``xorriso`` for context disks, and ``ipset`` and ``iptables`` for security groups.
  - health - avoid false reports for held packages, private CAs, renamed front-ends, slow load balancers and caches without SSH access.
  - health - report failed probes (``machine_unknown``) and truncated login responses, handle large zones, and expand ``~`` in
    ``health_report``.
  - health, host - correct the remedies for drained hosts, missing mounts and failed nodes with VMs.
  - health_agent - survive malformed endpoints and ``max_statement_time``, and clear stale findings after a database copy or zone rename.
  - loopback_proxy - let a front-end without the web interface join or leave ``balancers``.
  - maintain - report locked VMs before changing the node, and finish an interrupted update.
  - packages, preflight - refresh outdated apt lists, report held packages before an upgrade, and never suggest a downgrade.
  - passwords - start a rotation only if all front-ends and web hosts are reachable.
  - preflight - reject IPv6 subnets, spaces in ``one_oneadmin_password``, ``x-systemd.automount``, ``nfs://`` sources and misnamed file
    system types.
  - recover - resume an interrupted recovery, and accept front-ends that were already reinstalled.
  - remove - always require confirmation, stop if a remaining front-end's state is unknown, and disable the removed host's mounts.
  - repository - support signing keys behind a login, remove conflicting apt sources, and allow service starts after an interrupted
    installation.
  - secrets - do not corrupt a vault that lacks a final newline.
  - service - apply drop-ins for other roles' units in the same run.
  - sunstone - recreate uploads interrupted by a leader failure, delete rejected chunks, and keep 1 GiB free during concurrent uploads.
  - vm_failover - restart locked VMs, retry while storage locks are held, and do not let one VM or node block the others.
  - vm_failover - treat nearly simultaneous node failures as a network failure, skip unresponsive or blocklisted targets, and keep disabled
    nodes disabled.
