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
  when: not __balancer_keeps_key

- name: Create the certificate signing request
  community.crypto.openssl_csr_pipe:
    privatekey_path: "{{ __balancer_signing_key }}"
    common_name: "{{ balancer_name or balancer_user_address }}"
    subject_alt_name: "{{ __balancer_san }}"
    extended_key_usage: [serverAuth]
  register: __balancer_request
  when: not ansible_check_mode

- name: Sign the certificate with the CA's key
  community.crypto.x509_certificate_pipe:
    provider: ownca
    csr_content: "{{ __balancer_request.csr }}"
    ownca_content: "{{ one_ca_certificate }}"
    ownca_privatekey_content: "{{ one_ca_key }}"
    # The controller's clock may be ahead of the hosts', which would reject the certificate as not yet valid.
    ownca_not_before: -1d
    ownca_not_after: "+{{ [balancer_certificate_days | int, __balancer_acme_own_days if __balancer_acme else 0] | max }}d"
  delegate_to: localhost
  become: false
  no_log: true
  register: __balancer_signed
  when: not ansible_check_mode

- name: Install the signed certificate and its key
  nebula.ha.haproxy_certificate:
    path: "{{ __balancer_certificate }}"
    certificate: "{{ __balancer_signed.certificate | b64encode }}"
    key_file: "{{ __balancer_signing_key }}"
    public: true
    # Browsers that have seen the HSTS header accept no certificate from a CA that they do not trust.
    keep_as: "{{ __balancer_acme_state ~ '/haproxy/acme.pem' if __balancer_acme else '' }}"
  when: not ansible_check_mode

- name: Report that the certificate would be renewed
  ansible.builtin.debug:
    msg: The certificate of {{ inventory_hostname }} would be renewed.
  changed_when: true
  when: ansible_check_mode
