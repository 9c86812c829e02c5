# SPDX-License-Identifier: Apache-2.0
"""The allow-list admits what tenants' clients send. The samples follow the clients' source, and are PATH=VALUE."""

import re
import shlex
from xml.etree.ElementTree import Element, SubElement, fromstring

import pytest
import yaml

from plugins.module_utils._allow_list.checker import AllowList
from tests.unit.roles.fireedge.test_tenant_views import respond
from tests.unit.roles.simulated_hosts import ROOT

RDP = " ".join(
    [f"RDP_DISABLE_{name}=YES" for name in ("AUDIO", "BITMAP_CACHING", "GLYPH_CACHING", "OFFSCREEN_CACHING")]
    + [f"RDP_ENABLE_{name}=NO" for name in ("AUDIO_INPUT", "DESKTOP_COMPOSITION", "FONT_SMOOTHING", "THEMING")]
    + [f"RDP_ENABLE_{name}=YES" for name in ("FULL_WINDOW_DRAG", "MENU_ANIMATIONS", "WALLPAPER")]
)
BANDWIDTH = " ".join(f"{way}BOUND_{limit}=1000" for way in ("IN", "OUT") for limit in ("AVG_BW", "PEAK_BW", "PEAK_KB"))
THROTTLING = " ".join(
    f"{way}_{unit}_SEC{end}=100"
    for way in ("TOTAL", "READ", "WRITE")
    for unit in ("BYTES", "IOPS")
    for end in ("", "_MAX", "_MAX_LENGTH")
)
GUEST_NETWORK = """GATEWAY=10.0.0.1 GATEWAY6=fd00::1 METHOD=dhcp IP6_METHOD=auto NETWORK_ADDRESS=10.0.0.0
    NETWORK_MASK=255.255.255.0 GUEST_MTU=1450"""
NIC = f"""NAME=NIC0 NETWORK='lan 2' NETWORK_ID=3 NETWORK_UID=0 NETWORK_UNAME=oneadmin NETWORK_MODE=auto
    MODEL=virtio VIRTIO_QUEUES=auto AUTO_VIRTIO_QUEUES=YES SSH=YES RDP=YES {RDP}
    RDP_RESIZE_METHOD=display-update RDP_SERVER_LAYOUT=en-us-qwerty IP=10.0.0.7 IP6=fd00::7 {GUEST_NETWORK}
    SEARCH_DOMAIN='a.example b.example' SECURITY_GROUPS=0,100 SCHED_RANK=-USED_LEASES
    SCHED_REQUIREMENTS='TRAFFIC_TYPE = "public"'"""

# The fields of FireEdge 7.4.0's forms in the views user, groupadmin and cloud, by section and vector.
FIREEDGE = {
    "vm": """NAME='Web 1 é' DESCRIPTION='a > b, "c" & $d' LOGO=images/logos/debian.png HYPERVISOR=kvm VROUTER=YES
        OS_PROFILE=windows_optimized CPU=0.5 VCPU=2 VCPU_MAX=4 MEMORY=1024 MEMORYUNIT=GB MEMORY_MAX=4096 MEMORY_SLOTS=2
        MEMORY_RESIZE_MODE=HOTPLUG AS_UID=5 AS_GID=100 CPU_COST=1 MEMORY_COST=1 DISK_COST=1 INPUTS_ORDER=A,B
        TM_MAD_SYSTEM=ssh SCHED_REQUIREMENTS='HYPERVISOR=kvm & (ID = 1 | CLUSTER_ID = 0)' SCHED_RANK=-RUNNING_VMS
        SCHED_DS_REQUIREMENTS='ID="1"' SCHED_DS_RANK=FREE_MB CLUSTER_HOST_TYPE=Cluster HOST_POLICY_TYPE=FREE_CPU
        NIC=![CDATA[]] DISK=![CDATA[]] SCHED_ACTION=![CDATA[]] CONTEXT= LABELS=a/b,c""",
    "vm/HOT_RESIZE": "CPU_HOT_ADD_ENABLED=YES MEMORY_HOT_ADD_ENABLED=NO",
    "vm/USER_INPUTS": "SIZE='M|list|Size|s,m|s' MEMORY='M|range||512..4096|1024'",
    "vm/DISK": f"""NAME=DISK0 IMAGE='Debian 13 (v2)' IMAGE_ID=1 IMAGE_UID=0 IMAGE_UNAME=oneadmin IMAGE_STATE=1 DISK_ID=0
        SIZE=2048 SIZEUNIT=GB TYPE=fs TYPE=swap FORMAT=qcow2 FS=ext4 FS=xfs TARGET=sdc READONLY=NO DEV_PREFIX=vd
        TYPE=0 TYPE=1 TYPE=2 DATASTORE=default DATASTORE_ID=1
        CACHE=writeback IO=io_uring DISCARD=unmap IOTHREADS=1 SERIAL=auto SIZE_IOPS_SEC=1 {THROTTLING}""",
    "vm/NIC": f"{NIC} {BANDWIDTH} MAC=02:00:0a:00:00:07 FLOATING_IP=YES VROUTER_MANAGEMENT=YES",
    "vm/NIC_ALIAS": f"{NIC} PARENT=NIC0 EXTERNAL=YES MAC=02:00:0a:00:00:07",
    "vm/NIC_DEFAULT": "MODEL=virtio FILTER=clean-traffic",
    "vm/OS": """ARCH=x86_64 MACHINE=pc-q35-7.2 BOOT=disk0,nic0 SD_DISK_BUS=sata FIRMWARE=UEFI FIRMWARE_FORMAT=raw
        FIRMWARE_SECURE=YES KERNEL_DS=$FILE[IMAGE_ID=3] INITRD_DS=$FILE[IMAGE_ID=4] ROOT=/dev/vda1 KERNEL=/boot/a
        INITRD=/boot/b KERNEL_CMD='ro console=ttyS0,115200' BOOTLOADER=/usr/bin/a
        UUID=8b7c6d1e-0000-4000-8000-000000000001""",
    "vm/TPM": "MODEL=tpm-crb MODEL=tpm-tis",
    "vm/MEMORY_ENCRYPTION": "TYPE=SEV",
    "vm/CPU_MODEL": "MODEL=host-passthrough FEATURES='avx2, sse4.2'",
    "vm/FEATURES": """ACPI=yes APIC=yes PAE=no HYPERV=Yes LOCALTIME=yes GUEST_AGENT=yes GIC=host RAS=yes IOTHREADS=2
        PCIHOLE64=1024 MIGRATE_COMPRESSED=yes MIGRATE_AUTO_CONVERGE=20,10
        VIRTIO_BLK_QUEUES=auto VIRTIO_SCSI_QUEUES=4""",
    "vm/RAW": "TYPE=kvm VALIDATE=YES DATA='<devices/>'",
    "vm/GRAPHICS": """TYPE=VNC LISTEN=0.0.0.0 PORT=5901 KEYMAP=de-ch CUSTOM_KEYMAP=fr PASSWD=a.b1 RANDOM_PASSWD=YES
        COMMAND=a""",
    "vm/INPUT": "TYPE=tablet BUS=usb",
    "vm/VIDEO": """TYPE=virtio VRAM=16384 RESOLUTION=1280x720 RESOLUTION_WIDTH=800 RESOLUTION_HEIGHT=600 IOMMU=YES
        ATS=YES""",
    "vm/TOPOLOGY": """ENABLE_NUMA=true SOCKETS=1 CORES=2 THREADS=1 NODE_AFFINITY=0 MEMORY_ACCESS=shared PIN_POLICY=CORE
        HUGEPAGE_SIZE=2""",
    "vm/PCI": "VENDOR=10de DEVICE=0863 CLASS=0300",
    "vm/VMGROUP": "VMGROUP_ID=1 ROLE=web",
    "vm/BACKUP_CONFIG": """BACKUP_VOLATILE=YES FS_FREEZE=AGENT KEEP_LAST=3 MODE=INCREMENT INCREMENT_MODE=CBT
        DISK_IDS=0,2""",
    "vm/SCHED_ACTION": """ID=0 ACTION=disk-snapshot-create ACTION=backup TIME=+3600 TIME=1800000000 ARGS='0,my snapshot'
        DAYS=0,6 REPEAT=0 END_TYPE=1 END_VALUE=3 WARNING=+600 WARNING=-600""",
    "vm/CONTEXT": """NETWORK=YES TOKEN=YES REPORT_READY=YES SET_HOSTNAME=$NAME SSH_PUBLIC_KEY=$USER[SSH_PUBLIC_KEY]
        START_SCRIPT='[[ -e /a ]] || echo "$HOME" >/a' START_SCRIPT_BASE64=YQ== INIT_SCRIPTS='a.sh b.sh'
        FILES_DS='$FILE[IMAGE_ID=3] $FILE[IMAGE_ID=4]' SIZE=$SIZE""",
    "image": f"""NAME=debian.iso DESCRIPTION='a > b' TYPE=OS TYPE=CDROM TYPE=DATABLOCK TYPE=KERNEL TYPE=RAMDISK
        TYPE=CONTEXT PATH='https://example.org/a%20b.img?x=1&y=2' PATH=/var/tmp/sunstone/one1/{"a" * 32}.user-5
        PERSISTENT=YES SIZE=1024 SIZEUNIT=GB DEV_PREFIX=vd CUSTOM_DEV_PREFIX=xvd DEVICE=vdb FORMAT=raw FS=ext4
        CUSTOM_FORMAT=raw SERIAL=auto MOUNT_POINT=/mnt MOUNT_TAG=a FROM_APP=3""",
    "restore": "NAME=copy NO_IP=YES NO_NIC=NO INCREMENT_ID=-1 DISK_ID=0",
    "secgroup": "NAME=web DESCRIPTION='80 & 443'",
    "secgroup/RULE": """PROTOCOL=ICMPV6 PROTOCOL=IPSEC RULE_TYPE=OUTBOUND RANGE=22,8000:8080 RANGE_TYPE=All IP=10.0.0.0
        SIZE=256 NETWORK_ID=1 ICMP_TYPE=8 ICMPv6_TYPE=128 TARGET='Any Network' TARGET='Manual Network'""",
    "network": f"""NAME=private DESCRIPTION=a {GUEST_NETWORK} DNS='10.0.0.1 10.0.0.2' SECURITY_GROUPS=0,100 {BANDWIDTH}
        ROUTES='10.1.0.0/16 via 10.0.0.1, 10.2.0.0/16 via 10.0.0.1' VLAN_ID=' ' SIZE=4 AR_ID=0 NETWORK_ID=7
        ADDR=10.0.0.8 __SWITCH__=vnet UPLINK=lan DHCP=YES VN_MAD=vxlan BRIDGE=br0 PHYDEV=eth0 MTU=1500 VLAN_ID=7
        OUTER_VLAN_ID=8 AUTOMATIC_VLAN_ID=YES AUTOMATIC_OUTER_VLAN_ID=YES VLAN_TAGGED_ID=9 CVLANS=9 QINQ_TYPE=802.1q
        FILTER_IP_SPOOFING=NO FILTER_MAC_SPOOFING=NO VXLAN_MODE=evpn VXLAN_TEP=dev VXLAN_MC=239.0.0.0
        IP_LINK_CONF=a=b""",
    "network/AR": """AR_ID=0 TYPE=IP4_6 IP=10.0.0.2 IP6=fd00::2 MAC=02:00:0a:00:00:02 SIZE=9 PREFIX_LENGTH=64 SHARED=NO
        GLOBAL_PREFIX=2001:db8:: ULA_PREFIX=fd00::""",
    "network/LEASES": "IP=10.0.0.2 IP6=fd00::2 MAC=02:00:0a:00:00:02",
    "vmgroup": "NAME=apart DESCRIPTION=a AFFINED=web,db ANTI_AFFINED=web,db",
    "vmgroup/ROLE": "ID=0 NAME=web POLICY=None POLICY=ANTI_AFFINED HOST_AFFINED='1, 2' HOST_ANTI_AFFINED=3",
    "user": "SSH_PUBLIC_KEY='ssh-ed25519 AAAA a@b' SSH_PRIVATE_KEY='-----BEGIN A-----\nYQ==' SSH_PASSPHRASE='a b'",
    "user/FIREEDGE": """LANG=pt_BR SCHEME=dark DEFAULT_VIEW=user DEFAULT_ZONE_ENDPOINT=0 DISABLE_ANIMATIONS=YES
        ROW_SIZE=10 ROW_STYLE=card IMAGE_PROFILE='data:image/png;base64,YQ==' TWO_FACTOR_AUTH_SECRET=MFRGG
        LABELS='"{\\"$a\\":{\\"vm\\":[\\"1\\"]}}"'""",
    "group/FIREEDGE": "VIEWS=user,cloud DEFAULT_VIEW=user GROUP_ADMIN_VIEWS=groupadmin GROUP_ADMIN_DEFAULT_VIEW=user",
    "group/OPENNEBULA": "DEFAULT_IMAGE_PERSISTENT=YES DEFAULT_IMAGE_PERSISTENT_NEW=NO",
    "quota/VM": "VMS=-1 CPU=2.5 MEMORY=-2 RUNNING_VMS=3 CLUSTER_IDS=0,100",
}
# What OpenNebula 7.4.0 restricts as packaged, so that FireEdge disables it for tenants.
PACKAGED = re.compile(
    r"vm/(\w+_COST|PCI/.*|DISK/\w+_SEC\w*|NIC(_ALIAS)?/(MAC|\w+BOUND_\w+)|NIC_DEFAULT/FILTER"
    r"|TOPOLOGY/(PIN_POLICY|HUGEPAGE_SIZE))|network/(VN_MAD|BRIDGE|PHYDEV|QINQ_TYPE|FILTER_\w+|IP_LINK_CONF)"
)

# The arguments of the OpenTofu provider 1.5.0 for the resources that a tenant can manage.
PROVIDER = {
    "vm": """NAME=web-0 DESCRIPTION=a CPU=0.500000 VCPU=1 MEMORY=1024 SCHED_REQUIREMENTS='FREE_CPU > 60' VROUTER=YES
        SCHED_DS_REQUIREMENTS='ID!=2' TMP_TF_RESOURCE_ID=a-1 TEMPLATE_ID=3 ENVIRONMENT=prod OS=linux""",
    "vm/SECTION": "KEY=value",
    "vm/DISK": """IMAGE_ID=1 SIZE=1024 TARGET=vda DEV_PREFIX=vd CACHE=none DISCARD=unmap IO=native DRIVER=qcow2 TYPE=fs
        FORMAT=raw""",
    "vm/NIC": """NAME=a NETWORK_ID=1 NETWORK_MODE=auto IP=10.0.0.7 IP6=fd00::7 IP6_ULA=fd00::7 IP6_GLOBAL=2001:db8::7
        IP6_LINK=fe80::7 MAC=02:00:0a:00:00:07 MODEL=virtio VIRTIO_QUEUES=2 PHYDEV=eth0 SECURITY_GROUPS=0,100
        METHOD=static GATEWAY=10.0.0.1 DNS='10.0.0.1 10.0.0.2' SCHED_REQUIREMENTS='ID=1' SCHED_RANK=-USED_LEASES
        FLOATING_IP=YES FLOATING_ONLY=YES""",
    "vm/NIC_ALIAS": """NAME=b PARENT=a NETWORK=lan NETWORK_ID=1 IP=10.0.0.8 GATEWAY=10.0.0.1 DNS=10.0.0.1
        SECURITY_GROUPS=0""",
    "vm/OS": """ARCH=x86_64 MACHINE=q35 BOOT=disk0 KERNEL= INITRD= BOOTLOADER= UUID= KERNEL=/boot/a INITRD=/boot/b
        BOOTLOADER=/usr/bin/a UUID=8b7c6d1e-0000-4000-8000-000000000001 KERNEL_DS=$FILE[IMAGE_ID=3] ROOT=/dev/vda
        INITRD_DS='$FILE[IMAGE="initrd", IMAGE_UNAME="alice"]' KERNEL_CMD=quiet SD_DISK_BUS=scsi FIRMWARE_SECURE=false
        FIRMWARE=/usr/share/OVMF/OVMF_CODE_4M.fd""",
    "vm/GRAPHICS": "TYPE=VNC LISTEN=0.0.0.0 KEYMAP=en-us PORT=5901 PASSWD=a.b1 RANDOM_PASSWD=YES",
    "vm/CPU_MODEL": "MODEL=host-passthrough",
    "vm/FEATURES": "PAE=YES ACPI=YES APIC=YES LOCALTIME=NO HYPERV=NO GUEST_AGENT=YES VIRTIO_SCSI_QUEUES=1 IOTHREADS=1",
    "vm/RAW": "TYPE=kvm DATA='<devices/>'",
    "vm/VMGROUP": "VMGROUP_ID=1 ROLE=web",
    "vm/CONTEXT": "NETWORK=YES HOSTNAME=$NAME USER_DATA='#cloud-config\nruncmd: [ls]'",
    "vm/USER_INPUTS": "TITLE='M|text|Title'",
    "image": """NAME=a DESCRIPTION=a TYPE=DATABLOCK PERSISTENT=1 SIZE=16 PATH=http://example.org/a.qcow2 DEV_PREFIX=vd
        DRIVER=qcow2 FORMAT=qcow2 TARGET=vdb ENVIRONMENT=prod""",
    "secgroup/RULE": "PROTOCOL=TCP RULE_TYPE=INBOUND IP=10.0.0.0 SIZE=256 RANGE=22 ICMP_TYPE=8 NETWORK_ID=1",
    "network": """NAME=a DESCRIPTION=a SIZE=4 IP=10.0.0.8 IP6=fd00::8 AR_ID=0 SECURITY_GROUPS=0,100 GUEST_MTU=1450
        DNS=10.0.0.1 GATEWAY=10.0.0.1 NETWORK_MASK=255.255.255.0 NETWORK_ADDRESS=10.0.0.0 SEARCH_DOMAIN=a.example
        VN_MAD=vxlan BRIDGE=br0 PHYDEV=eth0 VLAN_ID=7 AUTOMATIC_VLAN_ID=YES MTU=1500""",
    "network/AR": """AR_ID=0 TYPE=IP6_STATIC IP=10.0.0.2 IP6=fd00::2 MAC=02:00:0a:00:00:02 SIZE=9 PREFIX_LENGTH=64
        GLOBAL_PREFIX=2001:db8:: ULA_PREFIX=fd00:: IPAM_MAD=a""",
    "vmgroup/ROLE": "NAME=web POLICY=AFFINED HOST_AFFINED=1,2 HOST_ANTI_AFFINED=3",
    "marketapp": """NAME=a TYPE=IMAGE ORIGIN_ID=1 DESCRIPTION=a PUBLISHER=a VERSION=1.0 APPTEMPLATE64=YQ==
        VMTEMPLATE64=YQ==""",
}
REFUSED_TO_PROVIDER = {
    "names a node's file": "vm/OS/KERNEL vm/OS/INITRD vm/OS/BOOTLOADER",
    "selects the TPM state on a node": "vm/OS/UUID",
    "is libvirt's XML": "vm/RAW/DATA",
    "is the operator's wiring": "vm/NIC/MAC vm/NIC/PHYDEV network/VN_MAD network/BRIDGE network/PHYDEV network/MTU",
    "is computed from the lease": "vm/NIC/IP6_GLOBAL vm/NIC/IP6_LINK vm/NIC/IP6_ULA",
    "runs a driver": "network/AR/IPAM_MAD",
}


def list_refused(samples):
    refused = set()
    for place, text in samples.items():
        section, _slash, vector = place.partition("/")
        for name, _equals, value in (sample.partition("=") for sample in shlex.split(text)):
            attribute = Element(vector or name)
            (SubElement(attribute, name) if vector else attribute).text = value
            if vector in ("NIC", "NIC_ALIAS") and name != "NETWORK":
                SubElement(attribute, "NETWORK").text = "lan"
            refused |= {finding.subject for finding in AllowList().check_template(section, [attribute])}
    return refused


@pytest.fixture(scope="module")
def disabled():
    """The fields that the roles frontend and fireedge disable for tenants."""
    config = respond({"data": {}}, True, "system/config", FIREEDGE_ALLOW_LIST="enforce")["data"]
    sections = {"VM": "vm", "IMAGE": "image", "VNET": "network"}
    fields = {f"{sections[option.partition('_')[0]]}/{name}" for option, names in config.items() for name in names}
    restricted = yaml.safe_load((ROOT / "roles/frontend/vars/main.yml").read_text())["__frontend_restricted_attributes"]
    return {
        *(re.sub(r"OS/(\w+)\.", r"\1/", field) for field in fields),
        *(f"vm/{path}" for path in re.findall(r"'(OS/\w+)'", restricted)),
    }


def test_every_field_of_fireedge_is_admitted_or_disabled(disabled):
    assert {subject for subject in list_refused(FIREEDGE) if not PACKAGED.fullmatch(subject)} == disabled


@pytest.mark.parametrize(
    ("section", "attribute", "problem"),
    [
        ("image", "<TYPE>FILESYSTEM</TYPE>", "TYPE must be one of OS, CDROM, DATABLOCK,"),
        ("image", "<FORMAT>vmdk</FORMAT>", "FORMAT must be one of raw, qcow2."),
        ("image", "<DEV_PREFIX>fd</DEV_PREFIX>", "DEV_PREFIX must be one of hd, sd, vd, xvd."),
        ("vm", "<NIC><NETWORK_MODE>dummy</NETWORK_MODE></NIC>", "never dummy."),
        ("vntemplate", "<VLAN_ID>7</VLAN_ID>", "VLAN_ID is a restricted attribute."),
    ],
)
def test_choice_that_no_view_can_hide_has_a_clear_refusal(section, attribute, problem):
    [finding] = AllowList().check_template(section, [fromstring(attribute)])
    assert problem in str(finding) and ("as unsafe" if finding.is_dangerous else "can admit it") in str(finding)


def test_provider_is_refused_only_the_listed_arguments():
    assert list_refused(PROVIDER) == set(" ".join(REFUSED_TO_PROVIDER.values()).split())
