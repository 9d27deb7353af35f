#!/bin/bash
# The token is a retained message.
source "${0%/*}/lib/base.sh"

[[ $mqtt_0_url == "mqtt://$mqtt_0_user:$mqtt_0_password@$mqtt_0_ip:$mqtt_0_port" ]] || fail 'url differs from its parts'
broker=(--host "$mqtt_0_ip" --port "$mqtt_0_port" --protocol-version 5 --qos 1)

# The clients read their account from files there.
XDG_CONFIG_HOME=$(mktemp -d)
export XDG_CONFIG_HOME
trap 'rm -r "$XDG_CONFIG_HOME"' EXIT
printf -- '-u %s\n-P %s\n' "$mqtt_0_user" "$mqtt_0_password" | tee "$XDG_CONFIG_HOME"/mosquitto_{pub,sub} >/dev/null

publish() { mosquitto_pub "${broker[@]}" --retain --topic "$1" --message "$token"; }
receive() { mosquitto_sub "${broker[@]}" --topic "$1" -W 2 "${@:2}" 2>/dev/null || true; }

if [[ $step != read ]]; then publish "$mqtt_0_user/token"; fi
[[ $(receive "$mqtt_0_user/token" -C 1) == "$token" ]] || fail "$mqtt_0_user/token does not have the token"

case $step in
write) sleep 6 ;; # until the broker has saved it
intrude)
	got=$(receive '#' --topic "$other/token" --topic '+/token' -F %t | sort -u)
	[[ $got == "$mqtt_0_user/token" ]] || fail "$mqtt_0_user receives $got"
	[[ $(publish "$other/token" 2>&1) == *'Not authorized'* ]] || fail "$mqtt_0_user can publish to $other/token"
	rm "$XDG_CONFIG_HOME/mosquitto_sub"
	if mosquitto_sub "${broker[@]}" --topic '#' -E 2>/dev/null; then fail 'a client without an account can connect'; fi
	;;
esac
