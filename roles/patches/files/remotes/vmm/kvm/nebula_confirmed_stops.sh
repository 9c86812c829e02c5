# Written by nebula.ha.patches
# Sourced by vmm/kvm/cancel and shutdown, which take any error of libvirt for a domain that has ended. They now succeed only if libvirt
# lists its domains without this one. deploy_id is a UUID or a name.
nebula_list_domains() {
    NEBULA_DOMAINS=$(virsh --connect "$LIBVIRT_URI" --readonly list --uuid --name 2>/dev/null) && return
    error_message "libvirt on $HOSTNAME does not respond. Start libvirtd there, and try again"
    exit 1
}

nebula_confirm_stop() {
    nebula_list_domains
    # shellcheck disable=SC2154 # the driver sets deploy_id
    if tr -s ' ' '\n' <<<"$NEBULA_DOMAINS" | grep -qxF "$deploy_id"; then
        error_message "The VM still runs on $HOSTNAME. Try again"
        exit 1
    fi
}

# oned shows only the first 100 characters of the errors, so this comes before the script's own.
nebula_list_domains
trap '[ $? != 0 ] || nebula_confirm_stop' EXIT
