# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, defect 31).
# A restore writes a VM's attributes as quoted text, and sends it to oned past the API gate. A value's final backslash
# would take the closing quote with it. oned removes the space that separates them here.
module NebulaBackupText

    private

    def attr_to_s(value)
        super(value.end_with?('\\') ? "#{value} " : value)
    end

end

TransferManager::BackupRestore.prepend(NebulaBackupText)
