"""Builders for OpenNebula's VM and image documents, with only the elements that the backup code reads."""

import xml.etree.ElementTree as ET

RBD = "<TYPE>RBD</TYPE><DISK_TYPE>RBD</DISK_TYPE><SOURCE>one/one-0</SOURCE><CLONE>YES</CLONE><IMAGE_ID>0</IMAGE_ID>"
FILE = "<TYPE>FILE</TYPE><DISK_TYPE>FILE</DISK_TYPE><IMAGE_ID>0</IMAGE_ID>"


def vm(oid, node="node1", seq=0, state=(3, 3), disks=(RBD,), template="", user="", uid=0):
    place = f"<SEQ>{seq}</SEQ><HOSTNAME>{node}</HOSTNAME><HID>{node[-1:]}</HID><TM_MAD>shared</TM_MAD><STIME>9</STIME>"
    attached = (f"<DISK><DISK_ID>{number}</DISK_ID><SIZE>100</SIZE>{disk}</DISK>" for number, disk in enumerate(disks))
    return ET.fromstring(
        f"<VM><ID>{oid}</ID><UID>{uid}</UID><GID>0</GID><NAME>vm{oid}</NAME><STATE>{state[0]}</STATE>"
        f"<LCM_STATE>{state[1]}</LCM_STATE><STIME>1</STIME><TEMPLATE>{''.join(attached)}{template}</TEMPLATE>"
        f"<USER_TEMPLATE>{user}</USER_TEMPLATE>"
        f"<HISTORY_RECORDS>{f'<HISTORY>{place}</HISTORY>' if node else ''}</HISTORY_RECORDS></VM>"
    )


def backup(oid, of, *times, datastore=100, state=1):
    increments = (
        f"<INCREMENT><ID>{n}</ID><DATE>{at}</DATE><SOURCE>s{oid}-{n}</SOURCE></INCREMENT>" for n, at in enumerate(times)
    )
    return ET.fromstring(
        f"<IMAGE><ID>{oid}</ID><TYPE>6</TYPE><DISK_TYPE>0</DISK_TYPE><REGTIME>{times[0]}</REGTIME><STATE>{state}</STATE>"
        f"<DATASTORE_ID>{datastore}</DATASTORE_ID><VMS><ID>{of}</ID></VMS>"
        f"<BACKUP_INCREMENTS>{''.join(increments)}</BACKUP_INCREMENTS></IMAGE>"
    )
