# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, defect 38).
# Checks a VM's new disks before the transfer driver creates them. oned does not always authorize a disk's image, and
# the drivers pass the owner's attributes to a shell.
require_relative 'nebula_api'

module NebulaDiskGuard

    CREATES = /\A(clone|ln|mkimage|mkswap)\b/i.freeze
    REMOVES = /\A(delete|mvds)\b/i.freeze

    # The rights of a user, as OpenNebula derives them from an object's permissions and the ACLs.
    class Account

        ADMINISTRATORS = 0
        RIGHTS = { 'U' => 1, 'M' => 2 }.freeze
        # The flags of an ACL rule (AclRule.cc, PoolObjectSQL.h).
        KINDS = { 'IMAGE' => 0x80 << 32, 'VMTEMPLATE' => 0x200 << 32 }.freeze
        ONE, GROUP, ALL, CLUSTER = [1, 2, 4, 8].map {|flag| flag << 32 }
        SELECTOR = (16 << 32) - 1

        attr_reader :name

        # Returns the users and groups to which ACL rules give a right to an object.
        def self.grantees(cloud, right, object, clusters = [])
            objects = [ALL, ONE | object.text('ID').to_i, GROUP | object.text('GID').to_i, *clusters.map {|id| CLUSTER | id }]
            cloud.call('acl.info').get_elements('ACL').filter_map do |rule|
                user, resource, rights = ['USER', 'RESOURCE', 'RIGHTS'].map {|name| rule.text(name).hex }
                user if rights.anybits?(RIGHTS[right]) && resource.anybits?(KINDS[object.name]) && objects.include?(resource & SELECTOR)
            end
        end

        def initialize(cloud, id)
            user = cloud.call('user.info', id, false)
            @cloud = cloud
            @id = id
            @name = user.text('NAME')
            @groups = user.get_elements('GROUPS/ID').map {|group| group.text.to_i }
        end

        def administrator?
            @groups.include?(ADMINISTRATORS)
        end

        def may?(right, object, clusters = [])
            classes = { 'OWNER' => object.text('UID').to_i == @id, 'GROUP' => @groups.include?(object.text('GID').to_i), 'OTHER' => true }
            administrator? ||
                classes.any? {|name, member| member && object.text("PERMISSIONS/#{name}_#{right}") == '1' } ||
                granted?(right, object, clusters)
        end

        private

        def granted?(right, object, clusters)
            users = [ALL, ONE | @id, *@groups.map {|group| GROUP | group }]
            (users & Account.grantees(@cloud, right, object, clusters)).any?
        end

    end

    # The checks of one VM. `cloud` takes an API method and its arguments, and returns the document, or nil if the
    # object does not exist.
    class Check

        # The attributes that drivers pass to a shell, or that oned writes into the list of transfer commands.
        WORDS = /\A(SIZE|FORMAT|FS|DRIVER|TARGET|DEV_PREFIX|CACHE|IO|DISCARD|DISK_TYPE|TM_MAD_SYSTEM|POOL_NAME|RBD_FORMAT|(CEPH|ISCSI|GLUSTER)_\w+)\z/.freeze
        WORD = %r{\A[\w./:@,+=-]*\z}.freeze
        HOSTS = /\A[\w.:,\[\] -]*\z/.freeze
        # These select files and credentials on a node.
        FROM_DATASTORE = ['CEPH_CONF', 'CEPH_KEY', 'CEPH_USER'].freeze
        # Only administrators can set these marks of restored and imported VMs.
        MARKS = ['NEBULA_HA_RESTORED_FROM', 'NEBULA_HA_IMPORT'].freeze
        DISK_ATTACH = '21'

        def initialize(cloud, id)
            @cloud = cloud
            @vm = cloud.call('vm.info', id, false)
            @history = @vm.get_elements('HISTORY_RECORDS/HISTORY')
        end

        # `onedb purge-history` can leave only records in which the VM was powered off.
        def ran?
            @history.any? {|record| record.text('RSTIME').to_i.positive? } ||
                @history.map {|record| record.text('SEQ').to_i }.min.to_i.positive?
        end

        # Returns why a new disk must not be created, or nil.
        def error
            @vm.get_elements(ran? ? 'TEMPLATE/DISK[ATTACH]' : 'TEMPLATE/DISK').each do |disk|
                cause = attribute_error(disk) || image_error(disk)
                return "Disk #{disk.text('DISK_ID').to_i} was refused: #{cause}" if cause
            end
            nil
        end

        private

        def attribute_error(disk)
            # In this order, an invalid FORMAT is reported instead of the DRIVER that oned copies from it.
            disk.elements.reverse_each do |item|
                name = item.name
                value = item.texts.map(&:value).join
                if WORDS.match?(name) && !(name.end_with?('_HOST') ? HOSTS : WORD).match?(value)
                    return "its #{name} must be a plain word or number."
                end
                next if !FROM_DATASTORE.include?(name) || value.empty?

                known = @cloud.call('datastorepool.info').get_elements("DATASTORE/TEMPLATE/#{name}").map(&:text)
                return "no datastore has its #{name}; remove it." unless known.include?(value)
            end
            nil
        end

        def image_error(disk)
            # oned replaces the TYPE of a disk that has an image.
            return volatile_error(disk) if ['FS', 'SWAP'].include?(disk.text('TYPE').to_s.upcase)

            account = Account.new(@cloud, requester)
            id = disk.text('IMAGE_ID').to_i
            image = @cloud.call('image.info', id, false)
            return if image && account.may?('U', image, disk.text('CLUSTER_ID').to_s.split(',').map(&:to_i))
            return if !ran? && !disk.elements['ATTACH'] && provided?(account, image)

            "#{account.name} may not use image #{id}."
        end

        # Another DISK_TYPE would connect the VM to storage that its owner names, such as an iSCSI target.
        def volatile_error(disk)
            return 'a volatile disk cannot have a SOURCE.' unless disk.text('SOURCE').to_s.empty?

            type = disk.text('DISK_TYPE').to_s.upcase
            return if ['', 'FILE'].include?(type)

            datastore = @cloud.call('datastore.info', disk.text('DATASTORE_ID').to_i, false)
            "its DISK_TYPE is not that of its datastore; remove it." unless type == datastore&.text('TEMPLATE/DISK_TYPE')&.upcase
        end

        # An administrator may attach any image to a user's VM.
        def requester
            attachment = @history.select {|record| record.text('ACTION') == DISK_ATTACH }.max_by {|record| record.text('SEQ').to_i }
            (ran? && attachment ? attachment : @vm).text('UID').to_i
        end

        # Returns whether an administrator has chosen the image. oned does not record who created a VM, but users can
        # neither move a VM to the group oneadmin, nor set the marks or TEMPLATE_ID.
        def provided?(account, image)
            return true if @vm.text('GID').to_i == Account::ADMINISTRATORS

            source = @vm.text('TEMPLATE/TEMPLATE_ID')
            return MARKS.any? {|mark| !@vm.text("USER_TEMPLATE/#{mark}").to_s.empty? } unless source

            template = @cloud.call('template.info', source.to_i, false, false)
            image && template && owned_by_administrator?(template) && !account.may?('M', template) &&
                (template.text('GID').to_i == Account::ADMINISTRATORS || !editable_by_others?(template)) &&
                template.get_elements('TEMPLATE/DISK').any? {|disk| names?(disk, image) }
        end

        # A group's administrator can edit the group's templates, and could name any image for another member.
        def editable_by_others?(template)
            ['GROUP', 'OTHER'].any? {|name| template.text("PERMISSIONS/#{name}_M") == '1' } ||
                Account.grantees(@cloud, 'M', template).any?
        end

        # Without an owner, oned looks a name up among the images of whoever instantiates the template.
        def names?(disk, image)
            return disk.text('IMAGE_ID').to_i == image.text('ID').to_i if disk.text('IMAGE_ID')
            return false unless disk.text('IMAGE') == image.text('NAME')

            owner = ['UID', 'UNAME'].find {|key| disk.text("IMAGE_#{key}") }
            owner ? disk.text("IMAGE_#{owner}") == image.text(owner) : owned_by_administrator?(image)
        end

        def owned_by_administrator?(object)
            Account.new(@cloud, object.text('UID').to_i).administrator?
        end

    end

    # Returns a reader of oned's documents for one check.
    def self.connect
        documents = {}
        ->(*call) { documents[call] ||= NebulaApi.fetch(call) }
    end

    # A refused VM has no files, and the commands that would remove them read the same attributes.
    def action_transfer(id, script_file)
        first = parse_script(script_file)&.dig(0, 0)
        return super unless REMOVES.match?(first)

        check = Check.new(NebulaDiskGuard.connect, id.to_i)
        !check.ran? && check.error ? send_message('TRANSFER', 'SUCCESS', id) : super
    rescue StandardError => e
        send_message('TRANSFER', 'FAILURE', id, e.message)
    end

    # The VM driver also calls this, to attach a disk to a running VM.
    def do_transfer_action(id, command, *)
        error = CREATES.match?(command[0]) && NebulaDiskGuard.refusal(id)
        error ? ['FAILURE', error] : super
    end

    def self.refusal(id)
        Check.new(connect, id.to_i).error
    rescue StandardError => e
        "The VM's disks could not be checked: #{e.message}"
    end

end

TransferManagerDriver.prepend(NebulaDiskGuard)
