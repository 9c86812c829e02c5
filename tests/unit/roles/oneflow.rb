# SPDX-License-Identifier: Apache-2.0
# Runs the patch service_owner on a mock of oned. OneFlow's classes are minimal doubles. ONEFLOW_FILES, the root of
# unpacked packages, selects the real ones, which need their gems.
# Input: Ruby code and a user by name. Output: for each name, the changes that oned has received.
require 'json'

module Log
    def self.method_missing(*) = nil
end

if ENV['ONEFLOW_FILES']
    $LOAD_PATH.push("#{ENV['ONEFLOW_FILES']}/usr/lib/one/ruby", "#{ENV['ONEFLOW_FILES']}/usr/lib/one/oneflow/lib")
    require 'logger'
    require 'models'
    Role.init_default_cooldown(1)
    Role.init_default_shutdown('terminate')
    Role.init_default_vm_name_template('vm')
else
    module OpenNebula
        Error = Struct.new(:message, :errno)
        Error::EAUTHORIZATION = 0x200
        def self.is_error?(value) = value.is_a?(Error)

        class Role
            def initialize(body, service) = (@body, @service = body, service)
            def name = @body['name']
            def nodes = @body['nodes']
            def nodes_ids = nodes.map {|node| node['deploy_id'] }
            def cardinality = @body['cardinality']
            def state_str = @body['state'] == 8 ? 'SCALING' : 'RUNNING'
            def update(changes) = @body.merge!(changes)
            def deploy = @service.client.call('template.instantiate', @body['template_id'])
            def info_nodes(pools) = nodes_ids.map {|id| { 'deploy_id' => id, 'vm_info' => pools[:vm_pool].vm(id) } }
            def shutdown(recover) = shutdown_nodes(nodes, (nodes.size - cardinality).nonzero? || nodes.size, recover)
            def shutdown_nodes(nodes, count, _) = nodes.first(count).each {|node| @service.client.call('vm.action', 'terminate', node['deploy_id']) }
        end

        class Service
            attr_reader :client, :roles
            def initialize(client) = (@client, @body = client, JSON.parse($body.to_json); @roles = { 'web' => Role.new(@body['roles'][0], self) })
            def id = 7
            def uname = 'alice'
            def gid = 100
            def [](_uid) = '2'
            def log_error(_) = nil
            def replace_client(client) = @client = client
            def delete_networks = @body['networks_values'].flat_map(&:values).each {|net| @client.call('vn.delete', net['id']) if net['reserve_from'] }
            def change(*call) = @client.call(*call).then {|response| response if OpenNebula.is_error?(response) }
            def chown(*to) = change('document.chown', id, *to) || roles['web'].nodes_ids.lazy.filter_map {|vm| change('vm.chown', vm, *to) }.first
        end

        class ServicePool
            def initialize(cloud_auth, _client) = @cloud_auth = cloud_auth
            def get(_id, user = nil) = yield(Service.new(@cloud_auth.client(user)))
        end
    end
end
require 'nebula_service_owner'

# Objects below 50 are alice's. Only eve may not edit the service.
Oned = Struct.new(:user) do
    def self.client(user = nil) = new(user || 'serveradmin')
    def self.owner(id) = id.to_i < 50 ? '2' : '3'

    def call(method, *arguments)
        id = arguments.grep(Integer).first
        case method
        when 'document.info'
            "<DOCUMENT><ID>7</ID><UID>2</UID><GID>100</GID><UNAME>alice</UNAME><TYPE>100</TYPE><TEMPLATE><BODY>#{$body.to_json}</BODY></TEMPLATE></DOCUMENT>"
        when 'document.update' then user == 'eve' ? OpenNebula::Error.new('Not authorized') : id
        when /\A(\w+)\.info\z/
            tag = { 'vn' => 'VNET' }.fetch(Regexp.last_match(1), 'VM')
            "<#{tag}><ID>#{id}</ID><UID>#{Oned.owner(id)}</UID><STATE>3</STATE><LCM_STATE>3</LCM_STATE></#{tag}>"
        else
            $calls << "#{user} #{method} #{id}"
            id
        end
    end
end

class AllVms
    def vm(id) = { 'VM' => { 'UID' => Oned.owner(id) } }
    def retrieve_xmlelements(xpath) = [vm(xpath[/\d+/])]
end

results = JSON.parse($stdin.read).transform_values do |user, body, code|
    $body, $calls = body, []
    OpenNebula::ServicePool.new(Oned, nil).get(7, user) do |service|
        role = service.roles['web']
        resize = ->(count) { role.update('cardinality' => count, 'force' => true) }
        eval(code)
    end
    $calls
end
puts results.to_json
