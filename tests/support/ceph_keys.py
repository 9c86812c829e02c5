"""A key of the type that Ceph 19.2.6 has added, which Debian's packages cannot generate."""

import base64
import struct

# CryptoKey::encode: the type CEPH_CRYPTO_AES256KRB5, the time of creation, the length and the secret.
AES256K = base64.b64encode(struct.pack("<HIIH", 2, 1_787_000_000, 0, 32) + bytes(range(32))).decode()
