# frozen_string_literal: true

# Written by nebula.ha.patches.
# restic.rb builds the commands for front-ends and nodes. The role http_proxy installs the wrapper. SFTP needs no proxy.
if defined?(Restic::S3)
    Restic::S3.prepend(Module.new do
        def restic(*)
            "$(command -v /usr/local/lib/nebula-ha/with-proxy) #{super}"
        end
    end)
end
