# Copyright: Nebula HA contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: certificate_series
  short_description: Sign a load balancer's certificates up to the end of the CA
  version_added: 0.11.0
  author:
    - Nebula HA contributors (@nebula-ha)
  extends_documentation_fragment:
    - nebula.ha.internal
  description:
    - Signs overlapping server certificates for one key, so that a host can renew its certificate without the CA's key.
  options:
    _input:
      description: The host's public key in PEM format.
      type: str
      required: true
    ca:
      description: The CA's certificate in PEM format.
      type: str
      required: true
    ca_key:
      description: The CA's key in PEM format.
      type: str
      required: true
    common_name:
      description: The subject's common name.
      type: str
      required: true
    names:
      description: The subject alternative names, with the prefix C(DNS:) or C(IP:).
      type: list
      elements: str
      required: true
    days:
      description: The validity of each certificate, which is limited to 825 days.
      type: int
      required: true
    renew_days:
      description: How many days before its end a certificate is replaced.
      type: int
      required: true

EXAMPLES: |
  - name: Sign and install the certificates
    nebula.ha.haproxy_certificate:
      path: /etc/haproxy/one.pem
      key_file: /etc/haproxy/one.pem.key
      series: >-
        {{ key.public_key | nebula.ha.certificate_series(ca=one_ca_certificate, ca_key=one_ca_key,
        common_name='cloud.example.org', names=['DNS:cloud.example.org'], days=365, renew_days=60) }}

RETURN:
  _value:
    description: The value for the option C(series) of M(nebula.ha.haproxy_certificate).
    type: str
