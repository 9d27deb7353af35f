#!/bin/bash
# Asks for the path health as a balancer does, and prints why the answer is not good.
source "${0%/*}/lib/base.sh"
exec 2>&1

require health '/[[:graph:]]*' 'a path without blanks, such as /health'
read -r name _ <<<"${host//[,*]/ }" # applications such as Django refuse names that are not theirs
{ exec 3<>"/dev/tcp/$ip/$port"; } 2>/dev/null || fail "nothing listens on $ip:$port; listen on 0.0.0.0 and \$PORT"
printf 'GET %s HTTP/1.0\r\nHost: %s\r\n\r\n' "$health" "${name:-localhost}" >&3
read -r _ status _ <&3 || fail "GET $health: no answer"
timeout 1 cat <&3 >/dev/null || true # a server logs an error if its client leaves early

# Many applications have no page at /, so any answer but an error of the server counts there.
[[ $status == [23]* || $health == / && $status == 4* ]] || fail "GET $health: status $status"
