---
- name: Install the supplied certificate and its key
  nebula.ha.haproxy_certificate:
    path: "{{ __balancer_certificate }}"
    certificate: "{{ lookup('ansible.builtin.file', balancer_certificate, rstrip=false) | b64encode }}"
    key: "{{ lookup('ansible.builtin.file', balancer_certificate_key, rstrip=false) | b64encode }}"
  when: balancer_certificate | length > 0

- name: Create a certificate signed by the cloud's CA
  when: balancer_certificate | length == 0
  block:
    # The module fails for a missing or damaged key, which is replaced below.
    - name: Read the load balancer's private key
      community.crypto.openssl_privatekey_info:
        path: "{{ __balancer_key }}"
      register: __balancer_current_key
      failed_when: __balancer_current_key.can_parse_key is undefined

    - name: Read the load balancer's certificate
      community.crypto.x509_certificate_info:
        path: "{{ __balancer_certificate }}"
        valid_at:
          renewal: "+{{ balancer_certificate_renew_days }}d"
      register: __balancer_current_certificate
      when: __balancer_certificate_file.stat.exists

    - name: Read the CA's certificate
      community.crypto.x509_certificate_info:
        content: "{{ one_ca_certificate }}"
      register: __balancer_ca
      delegate_to: localhost
      become: false
      run_once: true

    - name: Renew the load balancer's certificate
      ansible.builtin.include_tasks: sign.yml
      vars:
        __balancer_key_usable: "{{ __balancer_current_key.public_data.curve | default('') == 'secp256r1' }}"
        __balancer_signing_key: "{{ __balancer_key ~ ('' if __balancer_key_usable else '.new') }}"
      when: >-
        not __balancer_certificate_file.stat.exists or not __balancer_key_usable or not __balancer_current_certificate.valid_at.renewal
        or __balancer_current_key.public_key_fingerprints.sha256 != __balancer_current_certificate.public_key_fingerprints.sha256
        or __balancer_current_certificate.authority_key_identifier != __balancer_ca.subject_key_identifier
        or __balancer_current_certificate.subject_alt_name | symmetric_difference(__balancer_san) | length > 0

    - name: Restrict the key to root
      ansible.builtin.file:
        path: "{{ __balancer_key }}"
        owner: root
        group: root
        mode: "0600"
      when: __balancer_current_key.can_parse_key
