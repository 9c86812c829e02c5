"""Create a restic repository with a weak key. That of `restic init` costs every command half a second."""

import hashlib
import json
import os
from base64 import b64encode

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.poly1305 import Poly1305


def seal(key, document):
    """Encrypt as restic does. The key's 64 bytes are those for AES-256, and k and r for Poly1305-AES."""
    nonce = os.urandom(16)
    data = Cipher(algorithms.AES(key[:32]), modes.CTR(nonce)).encryptor().update(json.dumps(document).encode())
    pad = Cipher(algorithms.AES(key[32:48]), modes.CTR(nonce)).encryptor().update(bytes(16))
    return nonce + data + Poly1305.generate_tag(key[48:] + pad, data)


def create(path, password):
    def text(data):
        return b64encode(data).decode()

    for name in ("data", "index", "keys", "locks", "snapshots"):
        (path / name).mkdir(parents=True)
    master, salt = os.urandom(64), os.urandom(64)
    keys = {"encrypt": text(master[:32]), "mac": {"k": text(master[32:48]), "r": text(master[48:])}}
    sealed = seal(hashlib.scrypt(password.encode(), salt=salt, n=2, r=1, p=1), keys)
    key = json.dumps({"kdf": "scrypt", "N": 2, "r": 1, "p": 1, "salt": text(salt), "data": text(sealed)}).encode()
    (path / "keys" / hashlib.sha256(key).hexdigest()).write_bytes(key)
    config = {"version": 2, "id": os.urandom(32).hex(), "chunker_polynomial": "3da3358b4dc173"}
    (path / "config").write_bytes(seal(master, config))
