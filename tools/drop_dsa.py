"""Remove DSA keys from the SSH agent client of the installed ansible-core. tools/bootstrap runs this.

ansible-core 2.22 imports DSA's classes in every command, and cryptography 51 then warns that it will drop them. The
client serves only the option `private_key` of the ssh connection, and OpenSSH 10 has no DSA. Delete this script when
the locked ansible-core no longer imports them.
"""

from __future__ import annotations

import ast
import re
import sysconfig
from pathlib import Path

CLIENT = Path(sysconfig.get_path("purelib"), "ansible/_internal/_ssh/_ssh_agent.py")
USES = (
    r"from cryptography\S+\.dsa import (\([^)]*\)|\w+)",
    r"DSA(Public|Private)Key,",
    # A case with its body. Such a key then gets the error of an unknown type.
    r"case (DSA(Public|Private)Key\(\):|KeyAlgo\.DSA:(?=\s+return DSAPublicNumbers))(\n\1 .*)+",
)
NAMES = re.compile(r"\bDSA((Public|Private)(Key|Numbers)|ParameterNumbers)\b")


def drop_dsa(source: str) -> str:
    """Return the source without DSA's classes, or unchanged if it uses them in a way that is unknown here."""
    edited = source
    for use in USES:
        edited = re.sub(rf"^( +){use}\n", "", edited, flags=re.MULTILINE)
    try:
        ast.parse(edited)
    except SyntaxError:
        return source
    return source if NAMES.search(edited) else edited


if __name__ == "__main__" and CLIENT.exists():
    # Another run of Ansible may be importing the file.
    new = CLIENT.with_suffix(".new")
    new.write_text(drop_dsa(CLIENT.read_text(encoding="utf-8")), encoding="utf-8")
    new.replace(CLIENT)
