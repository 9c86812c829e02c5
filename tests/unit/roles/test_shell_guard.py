# SPDX-License-Identifier: Apache-2.0
"""The shell guard, loaded by minimal classes with the interface of OpenNebula's VM driver."""

from __future__ import annotations

import base64
import random
import string
import subprocess
import xml.etree.ElementTree as ET
from typing import Any

import pytest

from tests.unit.roles.test_frontend_patches import LIBRARY, ruby, xml

DRIVER = """
require 'json'
class VirtualMachineDriver
    ACTION = %i[deploy backup attach_nic cancel exec log].to_h { [_1, _1.to_s.upcase] }
end
VmmAction = Struct.new(:driver, :id, :action, :message)
class ExecDriver < VirtualMachineDriver
    %i[backup attach_nic cancel exec].each { define_method(_1) {|_id, message| [message] } }
    def deploy(id, message) = [VmmAction.new(self, id, :deploy, message).message, message]
    def decode(message) = REXML::Document.new(message.unpack1('m')).root
    def send_message(_action, result, *) = result
end
class SshStreamCommand
    def run(command, stdin, *) = "#{command}\\n#{stdin}"
end
require 'nebula_shell_guard'
results = JSON.parse($stdin.read).map do |action, text|
    next SshStreamCommand.new.run("cat << 'EOT' | cat", "#{text}\\nEOT\\n") if action == 'send'
    ExecDriver.new.send(action, 7, text)
end
puts results.to_json
"""
MARKER = "a$MARKER'b"


def message(**template: Any) -> str:
    return base64.b64encode(xml(DATA={"VM": {"TEMPLATE": template}}).encode()).decode()


def values(encoded: str) -> list[str]:
    return list(ET.fromstring(base64.b64decode(encoded)).itertext())


def drive(*calls: tuple[str, str]) -> Any:
    return ruby(DRIVER, LIBRARY, calls)


def test_ordinary_values_reach_the_driver_unchanged() -> None:
    given = message(
        NIC={"MODEL": "virtio", "NETWORK": "Zoë's (DMZ)", "IP6": "2001:db8::1", "CONF": "a=1,b=", "AR_ID": -1},
        DISK={"CEPH_HOST": "ceph-1 [2001:db8::1]:3300", "SOURCE": "/srv/données/one-3"},
        SECURITY_GROUP_RULE={"RANGE": "22, 80:90"},
        CONTEXT={"START_SCRIPT": '<![CDATA[echo "$HOME"\ndate]]>', "TARGET": "hda"},
    )
    [[received]] = drive(("attach_nic", given))
    assert values(received) == values(given)


@pytest.mark.parametrize("action", ["attach_nic", "cancel", "deploy"])
def test_action_runs_without_shell_syntax(action: str) -> None:
    given = message(NIC={"MODEL": MARKER, "IP6": "a --b\nc"}, CONTEXT={"TARGET": MARKER}, VCPU="1&#36;")
    [[received, *_]] = drive((action, given))
    assert values(received) == ["a_MARKER_b", "a _-b c", "a_MARKER_b", "1_"]


def test_stored_records_are_unchanged() -> None:
    given = message(NIC={"MODEL": MARKER})
    assert [received[-1] for received in drive(("deploy", given), ("backup", given))] == [given, given]


def test_any_value_is_reduced_to_plain_words() -> None:
    generator = random.Random(1)
    characters = string.ascii_letters + string.punctuation + " \t\n"
    texts = ["".join(generator.choices(characters, k=20)).replace("]]>", "") for _ in range(100)]
    given = message(DISK={f"KEY{index}": f"<![CDATA[{text}]]>" for index, text in enumerate(texts)})
    [[received]] = drive(("cancel", given))
    assert [len(value) for value in values(received)] == [len(text) for text in texts]
    assert set("".join(values(received))) <= set(string.ascii_letters + " %+,-./:=@[]_")


def test_guest_command_is_refused_rather_than_altered() -> None:
    commands = [('sh -c "echo $HOME"', "YQ=="), (MARKER, ""), ("a\nb", ""), ("cat", "a b")]
    given = [message(QEMU_GA_EXEC={"COMMAND": command, "STDIN": stdin}) for command, stdin in commands]
    assert drive(*(("exec", one) for one in given)) == [[given[0]], "FAILURE", "FAILURE", "FAILURE"]


def test_record_with_the_drivers_delimiter_arrives_whole() -> None:
    record = "first\nEOT\n# marker"
    [script] = drive(("send", record))
    assert subprocess.run(["bash"], input=script, capture_output=True, text=True, check=True).stdout == f"{record}\n"
