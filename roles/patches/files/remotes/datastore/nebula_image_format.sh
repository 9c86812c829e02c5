# Written by nebula.ha.patches (docs/upstream.md, disk_formats).
# Sourced by the datastore scripts that give an image to qemu-img. From here on, each file has NEBULA_FORMAT, or else the image's format.
: "${NEBULA_FORMAT:=$("$DRIVER_PATH/../xpath.rb" -b "$DRV_ACTION" /DS_DRIVER_ACTION_DATA/IMAGE/FORMAT | tr -cd '[:alnum:]')}"
NEBULA_BIN=$(realpath "$DRIVER_PATH/../../nebula_bin")
export NEBULA_FORMATS="*=$NEBULA_FORMAT" NEBULA_BIN PATH=$NEBULA_BIN:$PATH
