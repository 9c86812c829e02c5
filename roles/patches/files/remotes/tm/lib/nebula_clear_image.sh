# Written by nebula.ha.patches
# Runs on a node before a VM's new disk is created. An interrupted attempt may have left an image of that name. That goes to the trash
# for 30 days, because it may also be the disk of a VM which a restored database has forgotten.

nebula_clear_image() {
    local id name
    # The suffix tells these images from what others have put into the trash. rbd refuses to remove one before it expires.
    $RBD trash ls "${1%/*}" | while read -r id name; do
        if [[ $name == one-*.nebula-replaced ]]; then $RBD trash rm --no-progress "${1%/*}/$id" </dev/null &>/dev/null; fi
    done
    $RBD status "$1" 2>/dev/null | grep -q 'Watchers: none' || return
    # A clone in the trash would keep its parent from being deleted. An unwritten one is not worth the copy.
    if $RBD info "$1" | grep -q 'parent: '; then
        [[ $($RBD du --format json "$1" | grep -o '"used_size":[0-9]*') == '"used_size":0' ]] && $RBD rm --no-progress "$1" && return
        $RBD flatten --no-progress "$1" || return
    fi
    $RBD rename "$1" "$1.nebula-replaced" && $RBD trash move --expires-at "$(date -d '30 days' +%F)" "$1.nebula-replaced"
}
