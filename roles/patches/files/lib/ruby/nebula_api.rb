# frozen_string_literal: true

# Written by nebula.ha.patches
# Reads oned's documents for the patches of its drivers.
require 'rexml/document'

module NebulaApi

    # Seconds between the attempts of a call. A failed check leaves a healthy VM in a state of failure.
    PAUSES = [1, 2, 4, 8].freeze

    # Returns the document, or nil if the object does not exist.
    def self.fetch(call, pauses = PAUSES)
        require 'opennebula'
        response = OpenNebula::Client.new.call(*call)
        return REXML::Document.new(response).root unless OpenNebula.is_error?(response)
        return if response.errno == OpenNebula::Error::ENO_EXISTS
        raise response.message if pauses.empty?

        sleep pauses.first
        fetch(call, pauses.drop(1))
    end

end
