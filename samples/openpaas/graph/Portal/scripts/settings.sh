#!/bin/bash
# Sourced by the recipes of Portal: paths, and the settings of the application.

base=/var/lib/openpaas/$ROBOCONF_CLEAN_INSTANCE_PATH-$ROBOCONF_DOMAIN
pid_file=$base/pid
export NODE_PATH=/usr/share/nodejs # where Debian has its modules

# running looks for the folder in the arguments, because another process may have the number after a reboot.
running() { grep -qsF "$base" "/proc/$(cat "$pid_file" 2>/dev/null)/cmdline"; }

# wait_for runs a command until it succeeds, for at most three minutes.
wait_for() {
	while [ "$SECONDS" -lt 180 ]; do
		if "$@"; then return 0; fi
		kill -0 "$(cat "$pid_file")" 2>/dev/null || break
		sleep 0.2
	done
	tail -n 20 "$base/log" >&2
	return 1
}

# answers checks that the portal reaches Redis.
answers() {
	(
		exec 3<>"/dev/tcp/127.0.0.1/$port"
		printf 'GET /health HTTP/1.0\r\n\r\n' >&3
		read -r -t 10 status <&3 && [[ $status == *" 200 "* ]]
	) 2>/dev/null
}

write_settings() {
	cat >"$base/settings.json" <<END
{
	"port": $port,
	"where": "$ROBOCONF_INSTANCE_PATH",
	"directory": "ldap://$LDAP_0_ip:$LDAP_0_port",
	"organization": "$LDAP_0_organization",
	"sessions": "redis://$Redis_0_ip:$Redis_0_port"
}
END
}
