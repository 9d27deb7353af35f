require "socket"
require "words"

Socket.tcp_server_loop("0.0.0.0", ENV.fetch("PORT")) do |client|
  nil until client.gets.to_s.strip.empty?
  client.write "HTTP/1.0 200 OK\r\n\r\n#{PAGE}"
rescue SystemCallError # a check may only connect
ensure
  client.close
end
