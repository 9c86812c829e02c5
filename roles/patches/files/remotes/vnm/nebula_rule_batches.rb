# frozen_string_literal: true

require 'open3'

# Written by nebula.ha.patches (docs/upstream.md, rule_batches).
# The driver runs sudo and iptables for each rule, under a lock for which all other starts on the node wait. This adds
# consecutive rules in one transaction for each IP version. If that fails, it has no effect, and the driver adds them.
module NebulaRuleBatches

    # The rule for sudo is installed with this program. Without it, sudo would log and mail each refusal.
    FILTER = '/usr/local/sbin/nebula-vm-filter'
    # Only words that the shell and iptables-restore read alike.
    ADDITION = %r{\Asudo -n (?<program>ip6?tables)(?: -[wW] \d+)* (?<rule>-[NAI] [\w !,./:-]+)\z}.freeze

    def run!
        # The pause serves the removal of IP sets, if any follows.
        pop if last&.start_with?('sleep ')
        return super unless File.executable?(FILTER)

        runs = chunk {|command| ADDITION.match?(command) }.to_a
        runs.map do |additions, commands|
            replace(additions ? add_together(commands) : commands)
            super()
        end.join
    end

    private

    # Returns the commands that remain to be run. The VM filter relies on IPv6 being complete last.
    def add_together(commands)
        batches = commands.partition {|command| command[ADDITION, 'program'] == 'iptables' }
        batches.drop_while {|batch| batch.empty? || restore(batch) }.flatten
    end

    def restore(batch)
        program = "#{batch.first[ADDITION, 'program']}-restore"
        script = ['*filter', *batch.map {|command| command[ADDITION, 'rule'] }, "COMMIT\n"].join("\n")
        Open3.capture2e('sudo', '-n', program, '-w', '3', '--noflush', :stdin_data => script).last.success?
    end

end

VNMMAD::VNMNetwork::Commands.prepend(NebulaRuleBatches)
