# Written by nebula.ha.patches
# Sourced by tm/ceph/mkimage before it runs MKIMAGE_CMD on the node, which fails if the image is still there.

MKIMAGE_CMD="$(cat "${BASH_SOURCE%/*}/nebula_clear_image.sh")
RBD=\"$RBD\"
nebula_clear_image $RBD_SOURCE || :
$MKIMAGE_CMD"
