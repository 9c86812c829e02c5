# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 31).
# The restic driver passes the IDs of a backup image's job and snapshots to a shell, and the image's owner can edit them.
module NebulaBackupIds

    # restic would also accept a short prefix of a snapshot's ID, which is easy to guess.
    FORMATS = { 'BACKUP_JOB_ID' => /\A\d*\z/, 'SOURCE' => /\A(\h{8,}(_[tjr]\d+)*)?\z/ }.freeze

    def initialize(action, *)
        root = REXML::Document.new(action).root

        FORMATS.each do |name, format|
            values = root.get_elements("IMAGE//#{name}").map {|element| element.texts.join }
            raise StandardError, "The backup image has an invalid #{name}" unless values.all?(format)
        end

        super
    end

end

Restic.prepend(NebulaBackupIds)
