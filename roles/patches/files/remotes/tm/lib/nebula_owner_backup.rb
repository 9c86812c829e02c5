# frozen_string_literal: true

# Written by nebula.ha.patches (docs/backup.md).
# The backup program admits and places each backup, and restores VMs in place. Every driver loads this before it acts.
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

    # The restic driver selects the repository by its argument for the job, and ends by printing the snapshot's ID.
    def self.place(job, vm_id)
        label, ENV['NEBULA_BACKUP_KIND'] = run('place', vm_id, job == '-' ? '-1' : job).split
        # Until `site` has replaced it, an earlier release's program rejects this step with the status 2.
        exit 1 unless [0, 2].include?(Process.last_status.exitstatus)
        return unless label

        ARGV[3] = label[/_r(\d+)/, 1] || '-'
        STDOUT.define_singleton_method(:puts) {|*lines| super(*lines.map {|line| line.to_s.sub(/\A\h{8}\K(?= )/, label) }) }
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
when %r{/datastore/+restic/backup\z}
    NebulaOwnerBackup.place(*ARGV[3, 2]) if File.exist?(NebulaOwnerBackup::LAUNCHER) && File.exist?("#{__dir__}/nebula_restic_label.rb")
when %r{/tm/+\w+/restore\z}
    NebulaOwnerBackup.restore(*ARGV[1, 4])
end
