# frozen_string_literal: true

require 'json'
require 'net/http'

# Signs JWTs with a key in Signet. To print one, run: ruby sign_jwt.rb
module Signet
  def self.post(path, body, token = '')
    url = URI.join(ENV.fetch('SIGNET_ADDR'), "/v1/#{path}")
    options = { use_ssl: url.scheme == 'https', open_timeout: 10, read_timeout: 10, write_timeout: 10 }
    headers = { 'X-Vault-Token' => token, 'Content-Type' => 'application/json' }
    response = Net::HTTP.start(url.hostname, url.port, options) { |http| http.post(url.path, body.to_json, headers) }
    raise "Signet responded with #{response.code}: #{response.body}" unless response.code == '200'

    JSON.parse(response.body)
  rescue JSON::ParserError
    raise "Signet's response isn't valid JSON", cause: nil # The parser's own message could quote a token.
  end

  def self.log_in
    role_id = File.read(ENV.fetch('SIGNET_ROLE_ID_FILE'), encoding: 'bom|utf-8').strip
    secret_id = File.read(ENV.fetch('SIGNET_SECRET_ID_FILE'), encoding: 'bom|utf-8').strip
    post('auth/approle/login', { role_id:, secret_id: }).dig('auth', 'client_token')
  end

  def self.sign_jwt(claims, may_retry: true)
    post('transit/sign/tokens', { alg: 'RS256', claims: }, @token ||= log_in).dig('data', 'token')
  rescue RuntimeError => e
    raise unless may_retry && e.message.include?('"invalid_token"')

    @token = nil # The Signet token has expired or was revoked.
    sign_jwt(claims, may_retry: false)
  end
end

puts Signet.sign_jwt({ sub: 'user:1', exp: Time.now.to_i + (15 * 60) }) if $PROGRAM_NAME == __FILE__
