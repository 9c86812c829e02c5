# frozen_string_literal: true

# Written by nebula.ha.patches (docs/upstream.md, server_tokens).
# Runs OpenNebula's own check of a server token inside the driver, instead of in a new Ruby process. Nothing is cached.
require 'base64'
require 'opennebula/server_cipher_auth'

module NebulaServerTokens

    # The packaged script still handles every token that is not accepted here, and logs the reason.
    # ActionManager splits a message by the method's arity, so each parameter must be named.
    def authN(request_id, _user_id, driver, account, password, secret)
        return super unless valid_server_token?(driver, account, password, secret)

        send_message(AuthDriver::ACTION[:authN], AuthDriver::RESULT[:success], request_id, '-')
    end

    private

    def valid_server_token?(driver, account, password, secret)
        return false unless driver == 'server_cipher' && @authN_protocols.include?(driver)

        # A refusal is a string.
        OpenNebula::ServerCipherAuth.new_driver.authenticate(account, password, Base64.decode64(secret)) == true
    rescue StandardError
        false
    end

end

AuthDriver.prepend(NebulaServerTokens) if AuthDriver.instance_method(:authN).arity == 6
