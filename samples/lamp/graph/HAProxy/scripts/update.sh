#!/bin/bash
# Gives HAProxy the present guest books with their weights, and ends when the others have answered their open requests.
# A reload would start a new process, which does not count the connections of the old one, so the load would seem low.
# The commands are those of HAProxy's management guide, 9.3.
set -eu

ask() (exec 3<>/dev/tcp/127.0.0.1/8405 && echo "$1" >&3 && cat <&3)
# servers prints the name and the number of open requests of each server.
servers() { ask 'show stat tomcats 4 -1' | awk -F , '$1 == "tomcats" { print $2, $5 }'; }

wanted=$(awk '$1 == "server" { print $2, $3, $5 }' "$ROBOCONF_CONFIG_DIR/haproxy.cfg")
while read -r name address weight && [ -n "$name" ]; do
	server=tomcats/$name
	if ! servers | grep -q "^$name "; then
		ask "add server $server $address check inter 1s fall 2 rise 1" | grep 'New server registered'
	fi
	ask "set server $server addr ${address%:*} port ${address##*:}; enable health $server" >/dev/null
	ask "set server $server weight $weight; set server $server state ready; set server $server health up" >/dev/null
done <<<"$wanted"

for name in $(servers | cut -d ' ' -f 1); do
	if grep -q "^$name " <<<"$wanted"; then continue; fi
	ask "set server tomcats/$name state maint" >/dev/null
	while servers | grep -q "^$name [1-9]"; do sleep 0.05; done
done
echo "$GuestBook_size guest book(s) behind"
