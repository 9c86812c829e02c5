---
- name: Generate the CA's key
  community.crypto.openssl_privatekey_pipe:
    type: ECC
    curve: secp384r1
  register: __secrets_ca_key
  no_log: true

- name: Create the CA's certificate request
  community.crypto.openssl_csr_pipe:
    privatekey_content: "{{ __secrets_ca_key.privatekey }}"
    common_name: "{{ secrets_ca_name }}"
    use_common_name_for_san: false
    basic_constraints: ["CA:TRUE", "pathlen:0"]
    basic_constraints_critical: true
    key_usage: [keyCertSign, cRLSign]
    key_usage_critical: true
  register: __secrets_ca_request

- name: Create the CA's self-signed certificate
  community.crypto.x509_certificate_pipe:
    provider: selfsigned
    privatekey_content: "{{ __secrets_ca_key.privatekey }}"
    csr_content: "{{ __secrets_ca_request.csr }}"
    # The controller's clock may be ahead of the hosts', which would reject the certificate as not yet valid.
    selfsigned_not_before: -1d
    selfsigned_not_after: "+{{ secrets_ca_days }}d"
  register: __secrets_ca_certificate
  no_log: true

- name: Save the CA's key and certificate for this run
  ansible.builtin.set_fact:
    __secrets_ca:
      key: "{{ __secrets_ca_key.privatekey }}"
      certificate: "{{ __secrets_ca_certificate.certificate }}"
  no_log: true
