# Written by nebula.ha.patches
# Sourced by vmm/kvm/deploy. If an interrupted attempt has started the VM, libvirt would refuse a second one, and the driver would then remove
# the running VM's network. The script prints the domain's UUID instead, as after a start. The VM's directory is named after its ID.
nebula_virsh() {
    LC_ALL=C virsh --connect "$LIBVIRT_URI" --readonly "$1" "one-${DEP_FILE_LOCATION##*/}" 2>/dev/null
}

case $(nebula_virsh domstate) in
    running | paused) nebula_virsh domuuid | grep . && exit 0 ;;
esac
