#!/bin/bash
# Sourced by the recipes of Redis: paths.

base=/var/lib/openpaas/$ROBOCONF_CLEAN_INSTANCE_PATH-$ROBOCONF_DOMAIN
pid_file=$base/pid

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

listens() { (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; }
