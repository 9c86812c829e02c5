"""Commands that change and read the state of a guest's TPM."""

from __future__ import annotations

from tests.support.guests import client
from tests.support.guests.cloud import Guest

# NV_DefineSpace and NV_UndefineSpace by the owner with an empty password, and NV_ReadPublic (TPM 2.0 Library, part 3).
INDEX = "01500016"
DEFINE_INDEX = (
    f"8002 0000002d 0000012a 40000001 00000009 40000009 0000 00 0000 0000 000e {INDEX} 000b 00020002 0000 0008"
)
READ_INDEX = f"8001 0000000e 00000169 {INDEX}"
UNDEFINE_INDEX = f"8002 0000001f 00000122 40000001 {INDEX} 00000009 40000009 0000 00 0000"
REQUEST_S = 20


def tpm_accepts(vm: Guest, command: str) -> bool:
    response = client.ask(vm.address, f"tpm?{command.replace(' ', '')}", REQUEST_S)
    assert response, f"{vm} does not respond"
    return int(response[12:20], 16) == 0
