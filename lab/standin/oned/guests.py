"""The document of a VM: its state, templates and history."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import astuple, dataclass, replace
from xml.etree import ElementTree

from .api import Caller, getter, owner_of, owner_xml, permissions, sql_update, template_of
from .disks import context_cd, libvirt
from .store import Store
from .template import Template, body, cdata, of_element

TABLE = "vm_pool"
SYSTEM_DS = 0
# A VM's state is the pair of OpenNebula's STATE and LCM_STATE.
State = tuple[int, int]
ACTIVE = 3
HOLD, DONE, POWEROFF = (2, 0), (6, 0), (8, 0)
PROLOG, BOOT, RUNNING, MIGRATE, EPILOG, SHUTDOWN, UNKNOWN = ((ACTIVE, lcm) for lcm in (1, 2, 3, 4, 11, 12, 16))
SHUTDOWN_POWEROFF, BOOT_UNKNOWN, BOOT_POWEROFF = ((ACTIVE, lcm) for lcm in (18, 19, 20))
BOOT_FAILURE, PROLOG_FAILURE, EPILOG_FAILURE = ((ACTIVE, lcm) for lcm in (36, 39, 40))
PROLOG_MIGRATE_POWEROFF, PROLOG_MIGRATE_UNKNOWN = (ACTIVE, 43), (ACTIVE, 60)
# The elements of a history record, in the order of the fields of HistoryRecord.
_HISTORY = ("HID", "HOSTNAME", "STIME", "ETIME", "RSTIME", "RETIME", "ACTION", "UID", "TM_MAD", "SEQ")


@dataclass(frozen=True)
class HistoryRecord:
    """One entry in a VM's history: the host, the period, and the action that ended it."""

    host: int
    name: str
    began: int
    ended: int = 0
    run_began: int = 0
    run_ended: int = 0
    action: int = 0
    user: int = -1
    tm_mad: str = ""
    seq: int = 0

    def render(self, oid: int) -> str:
        values = "".join(f"<{tag}>{value}</{tag}>" for tag, value in zip(_HISTORY, astuple(self), strict=True))
        return f"<HISTORY><OID>{oid}</OID>{values}<CID>0</CID><DS_ID>{SYSTEM_DS}</DS_ID></HISTORY>"

    @classmethod
    def read(cls, item: ElementTree.Element) -> HistoryRecord:
        """Parse a history record. Those of an earlier version of the test double lack ACTION, UID and running times."""
        host, name, began, ended, run_began, run_ended, action, user, tm_mad, seq = map(getter(item), _HISTORY)
        times = int(began), int(ended), int(run_began or 0), int(run_ended or 0)
        return cls(int(host), name, *times, int(action or 0), int(user or -1), tm_mad, int(seq))


@dataclass(frozen=True)
class Guest:
    oid: int
    owner: Caller
    name: str
    state: State
    template: Template
    user_template: Template
    history: tuple[HistoryRecord, ...]

    def render(self) -> str:
        history = "".join(record.render(self.oid) for record in self.history)
        head = owner_xml(self.oid, self.owner, self.name) + permissions("OWNER_U", "OWNER_M")
        return (
            f"<VM>{head}<STATE>{self.state[0]}</STATE>"
            f"<LCM_STATE>{self.state[1]}</LCM_STATE><RESCHED>0</RESCHED><DEPLOY_ID>{cdata(self.domain)}</DEPLOY_ID>"
            f"<TEMPLATE>{body(self.template)}</TEMPLATE><USER_TEMPLATE>{body(self.user_template)}</USER_TEMPLATE>"
            f"<HISTORY_RECORDS>{history}</HISTORY_RECORDS></VM>"
        )

    @classmethod
    def read(cls, text: str) -> Guest:
        root = ElementTree.fromstring(text)
        get = getter(root)
        history = tuple(map(HistoryRecord.read, root.findall("HISTORY_RECORDS/HISTORY")))
        user_template = root.find("USER_TEMPLATE")
        state = int(get("STATE")), int(get("LCM_STATE"))
        own = [] if user_template is None else of_element(user_template)
        return cls(int(get("ID")), owner_of(get), get("NAME"), state, template_of(root), own, history)

    @property
    def domain(self) -> str:
        return f"one-{self.oid}"

    @property
    def folder(self) -> str:
        return f"/var/lib/one/datastores/{SYSTEM_DS}/{self.oid}"

    def all_of(self, name: str) -> list[dict[str, str]]:
        """Return all vector attributes with this name, such as DISK."""
        return [value for key, value in self.template if key == name and isinstance(value, dict)]

    @property
    def hosts(self) -> set[int]:
        """The hosts on which the VM reserves capacity, even if powered off. A live migration reserves it on two."""
        return (
            set()
            if self.state == DONE
            else {record.host for record in self.history[-2 if self.state == MIGRATE else -1 :]}
        )

    def recorded(self, position: int = -1, **values: int) -> Guest:
        """Return the VM with new values in one history record."""
        history = list(self.history)
        history[position] = replace(history[position], **values)  # type: ignore[arg-type]
        return replace(self, history=tuple(history))

    def on(self, host: int, name: str, tm_mad: str, now: int) -> Guest:
        """Return the VM placed on a host, with a new history record for that placement."""
        return replace(
            self, history=(*self.history, HistoryRecord(host, name, now, tm_mad=tm_mad, seq=len(self.history)))
        )

    def libvirt(self, emulated: bool, cluster_model: str = "") -> str:
        """Return the libvirt domain XML."""
        model = (self.all_of("CPU_MODEL") or [{}])[0].get("MODEL", cluster_model)
        cpu = f"<cpu mode='custom'><model fallback='forbid'>{cdata(model)}</model></cpu>"
        cpu = {"": "", "host-passthrough": "<cpu mode='host-passthrough'/>"}.get(model, cpu)
        boot = (self.all_of("OS") or [{}])[0]
        names = {"KERNEL": "kernel", "INITRD": "initrd", "KERNEL_CMD": "cmdline"}
        system = "".join(f"<{tag}>{cdata(boot[name])}</{tag}>" for name, tag in names.items() if name in boot)
        disks = "".join(libvirt(disk, self.folder) for disk in self.all_of("DISK"))
        disks += "".join(libvirt(context_cd(context, self.folder), self.folder) for context in self.all_of("CONTEXT"))
        nics = "".join(
            f"<interface type='bridge'><source bridge='{nic['BRIDGE']}'/><mac address='{nic['MAC']}'/>"
            "<model type='virtio'/></interface>"
            for nic in self.all_of("NIC")
        )
        screens = "".join(
            f"<graphics type='vnc' port='{screen['PORT']}' listen='{screen.get('LISTEN', '127.0.0.1')}'/>"
            for screen in self.all_of("GRAPHICS")
        )
        return (
            f"<domain type='{'qemu' if emulated else 'kvm'}'><name>{self.domain}</name>"
            f"<memory unit='MiB'>{dict(self.template)['MEMORY']}</memory><vcpu>1</vcpu>{cpu}"
            f"<os><type arch='x86_64' machine='pc'>hvm</type>{system}</os><features><acpi/></features>"
            f"<devices>{disks}{nics}{screens}</devices></domain>"
        )


def guests(store: Store) -> list[Guest]:
    """List the VMs that are not DONE."""
    return [Guest.read(text) for text in store.bodies(TABLE, f"body NOT LIKE '%<STATE>{DONE[0]}</STATE><LCM_STATE>%'")]


def save(guest: Guest) -> str:
    return sql_update(TABLE, guest.oid, guest.name, guest.render(), state=guest.state[0])


Change = Callable[[Guest], Guest | None]
