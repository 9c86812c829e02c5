# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 36).
# During an upload, the restic driver collects restic's status lines in memory, and restic's cache grows on the node's
# root file system. Before it, the driver reads all snapshots only to find out whether the repository exists.
module NebulaResticUpload

    # Keeps the last status in a file for the backup service (progress.py), and passes the summary on. It fails when
    # the staging directory is removed, which ends restic. The driver's backticks allow no backslash or dollar sign.
    FILTER = 'STDIN.each_line {|line| line.include?("percent_done") ? File.write(ARGV[0], line) : print(line) }'
    # Adds the Ceph disks that nebula_ceph_script.rb has not staged.
    BLOCK_BACKUP = '/usr/local/lib/nebula-ha/block-backup/__main__.py'

    # This patch must wrap all others, such as the HTTP proxy's, because it turns a command into a pipeline.
    module Outermost

        def initialize(*)
            extend NebulaResticUpload
            super
        end

    end

    # A host that runs out of memory kills restic before any VM.
    def resticenv_sh(*)
        "#{super}\necho 1000 >/proc/self/oom_score_adj || :"
    end

    def restic(command, options = {})
        return super('cat config', options.merge('no-lock' => nil)) if command == 'stats'

        staging = command[%r{\Abackup '([^']+)'/disk\.\* }, 1]
        return super unless staging

        upload = super(command, options.merge('cache-dir' => File.expand_path('../../.restic-cache', staging)))
        if File.exist?(BLOCK_BACKUP) && safe_get("#{@prefix}TEMPLATE/NEBULA_HA_PRUNES", 'NO') == 'YES'
            upload = "/usr/bin/python3 -B #{BLOCK_BACKUP} '#{staging}' #{upload}"
        end
        "set -o pipefail; RESTIC_PROGRESS_FPS=0.2 #{upload} --cleanup-cache | ruby -e '#{FILTER}' '#{staging}/progress.upload'"
    end

end

Restic.prepend(NebulaResticUpload::Outermost)
