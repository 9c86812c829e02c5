# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 32).
# The restic driver prunes the repository for every deleted backup. The backup service prunes its jobs' repositories.
module NebulaResticPrune

    PRUNE_OPTIONS = ['prune', 'max-repack-size', 'max-unused'].freeze
    # A restore reads these small files before it creates the images for which the service ends a prune.
    RECORD = %r{\Adump .*/(vm\.xml|disk\.tpm\.0)'\z}.freeze

    def restic(cmd, opts = {})
        return super(cmd, opts.merge('no-lock' => nil)) if RECORD.match?(cmd)
        return super unless cmd.start_with?('forget ') && pruned_by_service?

        super(cmd, opts.reject {|name, _| PRUNE_OPTIONS.include?(name) })
    end

    # Even forgetting locks a repository against other VMs' backups, so the service does that for an owner.
    def remove_snapshots(*)
        super unless @label && pruned_by_service? && !scheduled?
    end

    private

    def scheduled?
        safe_get('IMAGE/TEMPLATE/NEBULA_HA_RETAINED', nil)
    end

    def pruned_by_service?
        (@repo_id.to_s.start_with?('job_') || scheduled?) && safe_get("#{@prefix}TEMPLATE/NEBULA_HA_PRUNES", 'NO') == 'YES'
    end

end

Restic.prepend(NebulaResticPrune)
