# frozen_string_literal: true

# Calls sign_jwt.rb for sign_jwt_test.go, which describes the commands and the output.
require_relative 'sign_jwt'

def sign(subject)
  $stdout.syswrite("#{{ subject:, token: Signet.sign_jwt({ sub: subject }) }.to_json}\n")
rescue StandardError => e
  $stdout.syswrite("#{{ subject:, error: e.full_message(highlight: false) }.to_json}\n")
end

$stdin.each_line do |line|
  command = JSON.parse(line)
  command.fetch('threads', []).map { |subject| Thread.new { sign(subject) } }.each(&:join)
  command.fetch('processes', []).each { |subjects| fork { subjects.each { |subject| sign(subject) } } }
  Process.waitall
end
