# frozen_string_literal: true

# Written by nebula.ha.patches (docs/backup.md).
# The backup program admits each backup, and restores VMs in place. Every transfer driver loads this before it acts.
module NebulaOwnerBackup

    LAUNCHER = '/usr/local/lib/nebula-ha/backup/driver.py'

    def self.run(*arguments)
        IO.popen(['sudo', '-n', '/usr/bin/python3', '-IB', LAUNCHER, *arguments], :in => File::NULL, &:read).strip
    end

    # The shared driver may pass a backup on to Ceph's.
    def self.admit(vm_id)
        return if ENV['NEBULA_BACKUP_ADMITTED']

        run('admit', vm_id)
        exit 1 unless Process.last_status.success?
        ENV['NEBULA_BACKUP_ADMITTED'] = 'yes'
    end

    # A second process cleans up, and finds the result even if the first was killed.
    def self.restore(vm_id, *request)
        result = run('restore', vm_id, *request)
        exit([result, run('settle', vm_id)].include?('new')) unless result == 'foreign'
    end

end

case $PROGRAM_NAME
when %r{/tm/+\w+/prebackup(_live)?\z}
    # `site` installs the program after this file, and a scheduled backup may begin in between.
    NebulaOwnerBackup.admit(ARGV[4]) if File.exist?(NebulaOwnerBackup::LAUNCHER)
when %r{/tm/+\w+/restore\z}
    NebulaOwnerBackup.restore(*ARGV[1, 4])
end
