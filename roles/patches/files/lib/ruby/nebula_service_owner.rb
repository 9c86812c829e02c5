# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, service_owner).
# A service's document names VMs, networks and templates, and its owner can edit it. OneFlow acts on those names as
# serveradmin, or as whoever has sent a request. Here a service changes only what its owner owns, and creates as its owner.
require 'rexml/document'

module NebulaServiceOwner

    # Stands in for the API client of one service, through which its roles make all their calls.
    class Client

        CREATES = /\.(allocate|instantiate|reserve)\z/.freeze
        APPEND = 1

        # `user` has sent the request, and is nil when OneFlow acts by itself.
        def initialize(service, cloud_auth, user)
            @id = service.id
            @uid = service['UID']
            @server = cloud_auth.client
            @sender = service.client
            @from_other = user && user.split(':').first != service.uname
            @owner = user && !@from_other ? @sender : cloud_auth.client("#{service.uname}:#{service.gid}")
            @actor = user ? @sender : @owner
            # The rollback of a failed change of owner needs the earlier answers.
            @owned = {}
        end

        # OneFlow asks for the service's group before it adds VMs.
        attr_writer :owner

        def call(method, *arguments)
            return @sender.call(method, *arguments) if method.start_with?('document.')
            return refuse_sender || @owner.call(method, *arguments) if CREATES.match?(method)

            if method.end_with?('.info')
                # If the owner's account is disabled, an administrator can still delete the service.
                response = @owner.call(method, *arguments)
                return response unless OpenNebula.is_error?(response)
            end
            refuse_object(method[/\A\w+/], arguments.grep(Integer).first) || @actor.call(method, *arguments)
        end

        # Returns whether an object is known to belong to somebody else.
        def foreign?(kind, id)
            refuse_object(kind, id)
            @owned[[kind, id]] == false
        end

        private

        # Only a user who may edit the service borrows its owner's rights. oned decides that on an empty update.
        def refuse_sender
            response = @sender.call('document.update', @id, '', APPEND) if @from_other
            response if OpenNebula.is_error?(response)
        end

        def refuse_object(kind, id)
            unless @owned.key?([kind, id])
                response = @server.call("#{kind}.info", id)
                return response if OpenNebula.is_error?(response)

                @owned[[kind, id]] = REXML::Document.new(response).root.text('UID') == @uid
            end
            return if @owned[[kind, id]]

            OpenNebula::Error.new("The service's owner does not own #{kind} #{id}.", OpenNebula::Error::EAUTHORIZATION)
        end

    end

    # Extends each service that OneFlow acts on.
    module Service

        def confine(cloud_auth, user)
            @client = Client.new(self, cloud_auth, user)
        end

        def replace_client(owner)
            @client.owner = owner
        end

        # The networks that the service has created go with it, so that it can still use and delete them.
        def chown(uid, gid)
            super || Array(@body['networks_values']).flat_map(&:values).filter_map do |network|
                next unless network['id'] && (network.key?('template_id') || network.key?('reserve_from'))
                next if @client.foreign?('vn', network['id'].to_i)

                response = @client.call('vn.chown', network['id'].to_i, uid, gid)
                response if OpenNebula.is_error?(response)
            end.first
        end

    end

    module Role

        # Policies are evaluated on serveradmin's list of all VMs, which is searched with each ID as XPath.
        def info_nodes(*)
            return [] unless nodes_ids.all? {|id| id.to_s.match?(/\A\d+\z/) }

            super.select {|node| node.dig('vm_info', 'VM', 'UID') == @service['UID'] }
        end

        private

        # Another user's VM leaves the role and keeps running. A refusal would leave a service that nobody can delete.
        def shutdown_nodes(candidates, count, recover)
            # An interrupted removal may have left nothing to do, which OneFlow would take for an order to terminate all.
            return [true, []] if recover && state_str == 'SCALING' && candidates.size == cardinality

            foreign, own = candidates[0..(count - 1)].partition {|node| @service.client.foreign?('vm', node['deploy_id'].to_s.to_i) }
            return super if foreign.empty?

            foreign.each do |node|
                @service.log_error("Role #{name}: VM #{node['deploy_id']} belongs to another user, and was only removed from the role.")
            end
            @body['nodes'] -= foreign
            super(own, own.size, recover)
        end

    end

    module Pool

        # Only OneFlow's own pool has `cloud_auth`. It is created after the roles' classes, of which 6.10 has one.
        def initialize(cloud_auth, client)
            super
            (defined?(OpenNebula::VMRole) ? OpenNebula::VMRole : OpenNebula::Role).prepend(Role) if cloud_auth
        end

        # Every action and callback gets its service here.
        def get(id, user = nil, &block)
            return super unless @cloud_auth

            super(id, user) do |service, *rest|
                service.extend(Service).confine(@cloud_auth, user)
                block&.call(service, *rest)
            end
        end

        # One malformed document must not end the thread that scales or watches all services.
        def each
            return super unless @cloud_auth

            super do |service|
                yield service
            rescue StandardError => e
                Log.error('LCM', "Service #{service.id} was skipped: #{e.message}")
            end
        end

    end

end

OpenNebula::ServicePool.prepend(NebulaServiceOwner::Pool)
