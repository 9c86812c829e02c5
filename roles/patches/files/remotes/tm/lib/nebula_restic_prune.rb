# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 32).
# The restic driver prunes the repository for every deleted backup. The backup service prunes its jobs' repositories.
module NebulaResticPrune

    PRUNE_OPTIONS = ['prune', 'max-repack-size', 'max-unused'].freeze

    def restic(cmd, opts = {})
        return super unless cmd.start_with?('forget ') && pruned_by_service?

        super(cmd, opts.reject {|name, _| PRUNE_OPTIONS.include?(name) })
    end

    private

    def pruned_by_service?
        @repo_id.to_s.start_with?('job_') && safe_get("#{@prefix}TEMPLATE/NEBULA_HA_PRUNES", 'NO') == 'YES'
    end

end

Restic.prepend(NebulaResticPrune)
