# frozen_string_literal: true

# Written by nebula.ha (roles/backup/README.md, "Repository format").
# OpenNebula takes a backup's SOURCE for a snapshot's ID, and its job for its repository. nebula_owner_backup.rb appends
# a label to that ID, which names the repository instead.
require 'rexml/document'

module NebulaResticLabel

    LABEL = /_t\d+(?:_j\d+)?(?:_r(?<repository>\d+))?\z/.freeze

    def initialize(action, options = {})
        root = REXML::Document.new(action).root
        sources = ['IMAGE/SOURCE', 'IMAGE/BACKUP_INCREMENTS/INCREMENT/SOURCE'].flat_map {|path| root.get_elements(path) }
        return super unless (@label = LABEL.match(sources.last&.text))

        job = @label[:repository]
        super(action, options.merge(:repo_id => job ? "job_#{job}" : root.text('IMAGE/VMS/ID').to_i))
    end

    # An upload may meet a prune, also the one that follows an owner's deletion. vm_plan.find_deleted reads the tag.
    def restic(command, options = {})
        return super unless command.start_with?('backup ') && (@label || ENV['NEBULA_BACKUP_KIND'])

        tags = ENV['NEBULA_BACKUP_KIND'] == 'scheduled' ? [] : ['unscheduled']
        super(command, options.merge('tag' => [*options['tag'], *tags], 'retry-lock' => '3h'))
    end

    # The URLs of a backup's disks keep OpenNebula's form.
    module Image

        def initialize(*)
            super
            label = LABEL.match(@increments.values.last)
            @bj_id = label[:repository] if label
            @labels = @increments.transform_values {|source| source.to_s[LABEL] }
            @increments.transform_values! {|source| source&.sub(LABEL, '') }
        end

        # oned stores these as the increments' new sources.
        def chain_keep_last(*)
            super.split(',').map {|link| "#{link}#{@labels[link.to_i]}" }.join(',')
        end

    end

end

Restic.prepend(NebulaResticLabel)

module TransferManager

    # A driver may load this class later.
    class BackupImage

        prepend NebulaResticLabel::Image

    end

end
