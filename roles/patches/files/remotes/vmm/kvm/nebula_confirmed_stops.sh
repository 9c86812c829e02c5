# Written by nebula.ha.patches
# Sourced by vmm/kvm/cancel and shutdown, which take any error of libvirt for a domain that has ended. They now succeed only if libvirt
# lists its domains without this one. deploy_id is a UUID or a name.
nebula_confirm_stop() {
    local domains
    # shellcheck disable=SC2154 # the driver sets deploy_id
    if ! domains=$(virsh --connect "$LIBVIRT_URI" --readonly list --uuid --name); then
        error_message "The VM may still run, because libvirt on $HOSTNAME does not respond. Start libvirtd there, and try again"
    elif tr -s ' ' '\n' <<<"$domains" | grep -qxF "$deploy_id"; then
        error_message "The VM still runs on $HOSTNAME. Try again"
    else
        return 0
    fi
    exit 1
}

trap '[ $? != 0 ] || nebula_confirm_stop' EXIT
