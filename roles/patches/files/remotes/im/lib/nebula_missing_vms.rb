# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, defect 53).
# A full report lists a VM that has just ended as running, which can undo its owner's power-off. Without the VM, the
# report would declare it lost too early. So the report is sent as a partial one, and the next probe tries again.
module NebulaMissingVms

    FULL_REPORT = /^(SYNC_STATE|MISSING_STATE)=.*\n/.freeze

    def to_status
        report = super
        return report unless @incomplete

        @db.execute("DELETE FROM #{@settings} WHERE key = 'LAST_SYNC'")
        report.gsub(FULL_REPORT, '')
    end

    private

    # The probe names a state only for a VM that it has missed often enough.
    def vm_db_to_status(_vm, state = nil)
        return super if state

        @incomplete = true
        ''
    end

end

VirtualMachineDB.prepend(NebulaMissingVms)
