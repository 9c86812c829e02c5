# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, lost_database).
# An oned that cannot read its database takes oneadmin for an unknown user, and asks this driver. A refusal would reach the
# other servers as the highest Raft term, so oned gets no response and is killed. systemd starts it again.
require 'base64'

module NebulaLostDatabase

    UNKNOWN_ID = '-1'
    ONE_AUTH = ENV.fetch('ONE_AUTH', '/var/lib/one/.one/one_auth')

    # ActionManager splits a message by the method's arity, so each parameter must be named.
    def authN(request_id, user_id, driver, account, password, secret)
        return super unless user_id == UNKNOWN_ID && account == 'oneadmin'

        kill_oned if own_password?(secret)
    end

    private

    # A stored password with a line break forges a request to this driver, and must not stop oned.
    def own_password?(secret)
        File.binread(ONE_AUTH).strip == "oneadmin:#{Base64.decode64(secret)}"
    rescue SystemCallError
        false
    end

    def kill_oned
        return unless (oned = find_oned)

        system('logger', '--tag=nebula-oned', '--priority=daemon.err', 'Killing oned, because it cannot read its database.')
        Process.kill('KILL', oned)
    rescue Errno::ENOENT, Errno::ESRCH
        # Another thread has killed it.
        nil
    end

    # The login guard may stand between oned and this driver. A driver that has outlived its oned finds none.
    def find_oned
        pid = Process.ppid
        until pid.zero?
            status = File.binread("/proc/#{pid}/status")
            return pid if status.start_with?("Name:\toned\n")

            pid = status[/^PPid:\s*(\d+)/, 1].to_i
        end
    end

end

AuthDriver.prepend(NebulaLostDatabase) if AuthDriver.instance_method(:authN).arity == 6
