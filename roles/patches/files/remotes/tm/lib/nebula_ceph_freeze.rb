# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 33).
# OpenNebula ignores FS_FREEZE for Ceph disks, because it looks for the attribute in a string.
require 'rexml/document'

module NebulaCephFreeze

    # virsh's commands, by FS_FREEZE.
    COMMANDS = { 'AGENT' => ['domfsfreeze', 'domfsthaw'], 'SUSPEND' => ['suspend', 'resume'] }.freeze
    # The backup waits this long for a guest to freeze, and the guest this long for Ceph's snapshots.
    LIMIT_S = 60

    # Return the shell code for before and after the snapshots. A separate process thaws the guest when its input
    # closes, which also happens if the script fails or is killed. A guest that cannot be frozen is still backed up.
    # libvirt waits forever for a guest's agent. That request keeps the input open, so a late freeze is thawed too.
    def fsfreeze(record, domain, mode = nil)
        mode ||= REXML::Document.new(record.to_s).text('VM/BACKUPS/BACKUP_CONFIG/FS_FREEZE')
        freeze, thaw = COMMANDS[mode.to_s.upcase]
        return ['', ''] unless freeze

        log = "logger -t nebula-backup -- VM #{File.basename(@vm_dir.to_s)}:"
        [<<~BEFORE, <<~AFTER]
            exec 8> >(
                exec >/dev/null 2>&1 9>&-
                set +e
                trap '' HUP INT TERM
                read -r -t #{LIMIT_S}
                if [ $? -gt 128 ]; then
                    #{virsh} #{thaw} #{domain} && thawed=yes
                    #{log} thawed after #{LIMIT_S} s, so the backup may be only crash-consistent
                    read -r
                fi
                for attempt in 1 2 3 4 5; do
                    #{virsh} #{thaw} #{domain} && exit
                    sleep 1
                done
                [ -n "$thawed" ]
            )
            thawer=$!
            frozen=$(
                read -r -t #{LIMIT_S} < <(exec 2>/dev/null 9>&-; #{virsh} #{freeze} #{domain} >/dev/null && echo yes) || true
                echo "$REPLY"
            )
            if [ -n "$frozen" ]; then
                #{log} frozen for its backup || true
            else
                #{log} cannot be frozen, so the backup is only crash-consistent || true
            fi
        BEFORE
            exec 8>&-
            if [ -n "$frozen" ] && ! wait $thawer; then
                echo 'The guest cannot be thawed: run virsh #{thaw} #{domain} on its node' >&2
                exit 1
            fi
        AFTER
    end

end

TransferManager::Ceph::VM.prepend(NebulaCephFreeze)
