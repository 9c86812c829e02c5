# Written by nebula.ha.patches
# Sourced by tm/ceph/delete before it runs DELETE_CMD on the node. A new leader repeats an interrupted epilog, whose disks may be gone.
# They count as deleted only if Ceph lists their pool without them, because rbd's status is the same for a missing image and a missing key.

# The script also takes a disk for a volatile one if it could not read the VM, and would then find nothing to delete.
if [ -z "$SRC" ]; then
    IFS= read -r -d '' NEBULA_TYPE < <(onevm show -x "$VM_ID" | $XPATH "/VM/TEMPLATE/DISK[DISK_ID=$DISK_ID]/TYPE")
    [[ ${NEBULA_TYPE,,} =~ ^(fs|swap)$ ]] || return 0
fi

# A VM that is terminated in a failure state is DONE (6), or in CLEANUP_DELETE (23), whatever this script returns. Nobody would repeat it, so
# a host of the datastore's BRIDGE_LIST deletes the disk if the VM's node is unreachable.
nebula_choose_host() {
    local state lcm_state bridges host
    { read -r -d '' state; read -r -d '' lcm_state; } < <(onevm show -x "$VM_ID" | $XPATH /VM/STATE /VM/LCM_STATE)
    [[ $state == 6 || $lcm_state == 23 ]] || return 0
    read -r -d '' bridges < <(onedatastore show -x "$DS_ID" | $XPATH /DATASTORE/TEMPLATE/BRIDGE_LIST)
    for host in "$DST_HOST" $bridges; do
        $SSH -n "$host" true 2>/dev/null && DST_HOST=$host && break
    done
}
nebula_choose_host

nebula_list_rest() {
    local names name
    names=$($RBD ls "${1%/*}") || return
    # A revert to a snapshot leaves parents, named after the disk and their snapshots' IDs. They are deleted after the disk.
    for name in $names; do
        if [[ $name =~ ^"${1##*/}"(-[0-9:]+)?$ ]]; then echo "${1%/*}/$name"; fi
    done
}

nebula_finish_delete() {
    local rest name
    rest=$(nebula_list_rest "$1") || return
    # Only with OpenNebula's own names can no other disk be taken for such a parent.
    if [[ ${1##*/} =~ ^one-(sys|[0-9]+)-[0-9]+-[0-9]+$ ]] && ! grep -qxF "$1" <<<"$rest"; then
        for name in $rest; do
            if $RBD info "$name" >/dev/null 2>&1; then rbd_rm_r "$(rbd_top_parent "$name")" "$2"; fi
        done
    fi
    rest=$(nebula_list_rest "$1") && [ -z "$rest" ]
}

DELETE_CMD="$(declare -f nebula_list_rest nebula_finish_delete)
RBD=\"$RBD\"
( $DELETE_CMD
) || nebula_finish_delete $RBD_SRC \"$CEPH_MOVE_TO_TRASH\""
