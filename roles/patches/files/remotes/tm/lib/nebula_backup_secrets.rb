# frozen_string_literal: true

# Written by nebula.ha.backup (docs/upstream.md, defect 27).
# OpenNebula copies a failed script, with the repository's credentials, to the log and the ERROR attribute of the VM.
module NebulaBackupSecrets

    CREDENTIALS = /\b(RESTIC_PASSWORD|AWS_SECRET_ACCESS_KEY)=\S+/.freeze

    def report(message, *rest)
        super(without_credentials(message), *rest)
    end

    def log_function(severity, message)
        super(severity, without_credentials(message))
    end

    private

    def without_credentials(message)
        message.is_a?(String) ? message.scrub.gsub(CREDENTIALS, '\1=********') : message
    end

end

OpenNebula::DriverLogger.singleton_class.prepend(NebulaBackupSecrets)
