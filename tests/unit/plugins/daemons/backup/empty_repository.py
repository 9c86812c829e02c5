"""Create a restic repository with a weak key. That of `restic init` costs every command half a second."""

import hashlib
import itertools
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


def seal_colliding(key, documents):
    """Seal two documents so that their IDs begin with the same eight digits, which takes about 2**17 attempts."""

    def vary(document):
        nonce, text = os.urandom(16), json.dumps({**document, "padding": "0" * 8}).encode()
        data = Cipher(algorithms.AES(key[:32]), modes.CTR(nonce)).encryptor().update(text)
        pad = Cipher(algorithms.AES(key[32:48]), modes.CTR(nonce)).encryptor().update(bytes(16))
        stream = int.from_bytes(data[-10:-2]) ^ int.from_bytes(text[-10:-2])
        for attempt in itertools.count():
            varied = data[:-10] + (stream ^ int.from_bytes(b"%08d" % attempt)).to_bytes(8) + data[-2:]
            yield nonce + varied + Poly1305.generate_tag(key[48:] + pad, varied)

    seen = {}, {}
    for pair in zip(*map(vary, documents), strict=True):
        for own, sealed in zip(seen, pair, strict=True):
            own[prefix := hashlib.sha256(sealed).digest()[:4]] = sealed
            if all(prefix in one for one in seen):
                return [one[prefix] for one in seen]
    raise AssertionError


def create(path, password):
    """Return the master key."""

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
    return master
