---
- name: Configure the HTTP proxy
  nebula.ha.http_proxy:
    proxy: "{{ __one_proxy }}"
    no_proxy: "{{ __one_proxy | nebula.ha.no_proxy }}"
    sources: "{{ http_proxy_sources }}"
    user: "{{ 'oneadmin' if group_names | intersect(['frontends', 'nodes']) else '' }}"
  # Without a proxy, the module only removes earlier settings.
  when: __one_proxy | length > 0 or ansible_facts['proxy_configured'] | default(true)
  tags: [configure, "{{ 'install' | nebula.ha.step_tags }}"]
