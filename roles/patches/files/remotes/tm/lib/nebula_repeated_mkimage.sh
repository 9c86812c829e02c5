# Written by nebula.ha.patches
# Sourced by tm/ceph/mkimage before it runs MKIMAGE_CMD on the node. An interrupted attempt may have left the image. That goes to the
# trash for 30 days, because it may also be the disk of a VM which a restored database has forgotten.

nebula_clear_image() {
    local id name
    # The suffix tells these images from what others have put into the trash. rbd refuses to remove one before it expires.
    $RBD trash ls "${1%/*}" | while read -r id name; do
        if [[ $name == one-sys-*.nebula-replaced ]]; then $RBD trash rm --no-progress "${1%/*}/$id" </dev/null &>/dev/null; fi
    done
    $RBD status "$1" 2>/dev/null | grep -q 'Watchers: none' && $RBD rename "$1" "$1.nebula-replaced" &&
        $RBD trash move --expires-at "$(date -d '30 days' +%F)" "$1.nebula-replaced"
}

MKIMAGE_CMD="$(declare -f nebula_clear_image)
RBD=\"$RBD\"
nebula_clear_image $RBD_SOURCE || :
$MKIMAGE_CMD"
