# shellcheck shell=bash
# Written by nebula.ha.patches (docs/upstream.md, tpm_state).
# Sourced by deploy, which would unpack the owner's archive TPM_STATE over the VM's files unless the directory tpm exists.
# This takes only the contents of the state file, which has far less than the limit.
if [ ! -d "$DEP_FILE_LOCATION/tpm" ]; then
    NEBULA_HA_ARCHIVE=$(xmllint --nocdata --xpath '/VM/USER_TEMPLATE/TPM_STATE/text()' "$DEP_FILE_LOCATION/vm.xml" 2>/dev/null)
    if [ -n "$NEBULA_HA_ARCHIVE" ]; then
        NEBULA_HA_STATE=tpm/tpm2-00.permall
        mkdir "$DEP_FILE_LOCATION/tpm" || exit
        base64 -d <<<"$NEBULA_HA_ARCHIVE" | tar -xzOf - "$NEBULA_HA_STATE" | (umask 077 && head -c 4M >"$DEP_FILE_LOCATION/$NEBULA_HA_STATE")
        [ -s "$DEP_FILE_LOCATION/$NEBULA_HA_STATE" ] || rm -f "$DEP_FILE_LOCATION/$NEBULA_HA_STATE"
    fi
fi
