---
# The installed key stays in place until HAProxy has accepted the new pair.
- name: Generate a new key on the load balancer
  community.crypto.openssl_privatekey:
    path: "{{ __balancer_signing_key }}"
    type: ECC
    curve: secp256r1
    regenerate: always
    owner: root
    group: root
    mode: "0600"
  when: not __balancer_state.key_usable

- name: Read the public key
  community.crypto.openssl_privatekey_info:
    path: "{{ __balancer_signing_key }}"
  register: __balancer_key_info
  when: not ansible_check_mode

# The filter runs on the controller, so the CA's key reaches no host.
- name: Sign the certificates with the CA's key and install them
  nebula.ha.haproxy_certificate:
    path: "{{ __balancer_certificate }}"
    series: >-
      {{ __balancer_key_info.public_key | nebula.ha.certificate_series(ca=one_ca_certificate, ca_key=one_ca_key,
      common_name=balancer_name or balancer_user_address, names=__balancer_san,
      days=balancer_certificate_days | int, renew_days=balancer_certificate_renew_days | int) }}
    key_file: "{{ __balancer_signing_key }}"
    # Browsers that have seen the HSTS header accept no certificate from a CA that they do not trust.
    keep_as: "{{ __balancer_acme_state ~ '/haproxy/acme.pem' if __balancer_acme else '' }}"
  when: not ansible_check_mode

- name: Report that the certificate would be renewed
  ansible.builtin.debug:
    msg: The certificate of {{ inventory_hostname }} would be renewed.
  changed_when: true
  when: ansible_check_mode
