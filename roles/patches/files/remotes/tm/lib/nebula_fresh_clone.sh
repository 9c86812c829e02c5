# Written by nebula.ha.patches
# Sourced by tm/ceph/clone before it runs CLONE_CMD on the node, which keeps an existing image. After lost writes, oned issues a VM's ID
# again, so that image may be another user's disk.

if $SSH -n "$DST_HOST" "$RBD info $RBD_DST" &>/dev/null; then
    { read -r -d '' NEBULA_ID; read -r -d '' NEBULA_RAN; read -r -d '' NEBULA_ATTACHED; } < <(onevm show -x "$VM_ID" |
        $XPATH /VM/ID '/VM/HISTORY_RECORDS/HISTORY[RSTIME > 0 or not(../HISTORY[SEQ = 0])]/SEQ' "/VM/TEMPLATE/DISK[DISK_ID=$DISK_ID]/ATTACH")
    if [ "$NEBULA_ID" != "$VM_ID" ]; then
        error_message "$RBD_DST exists, and OpenNebula has not said whether it belongs to this VM"
        return 1
    fi
    # oned also repeats the prolog of a VM that has run, if its history lacks the undeployment. That VM keeps its disks.
    [[ -n $NEBULA_RAN && -z $NEBULA_ATTACHED ]] && return 0
    NEBULA_CLEAR="$(cat "${BASH_SOURCE%/*}/nebula_clear_image.sh")
nebula_clear_image $RBD_DST"
fi

CLONE_CMD="RBD=\"$RBD\"
$NEBULA_CLEAR
if \$RBD info $RBD_DST &>/dev/null; then echo '$RBD_DST exists and is open. See: rbd status $RBD_DST' >&2; exit 1; fi
$CLONE_CMD"
