#!/bin/bash
# Sourced by the recipes of Apache: paths, and a function that writes the configuration.

base=/var/lib/openpaas/$ROBOCONF_CLEAN_INSTANCE_PATH-$ROBOCONF_DOMAIN
config=$base/apache.conf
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

# write_config writes a configuration with the present sites. An invalid one never replaces a valid one.
write_config() {
	local i address site_port
	{
		printf 'ServerRoot %s\nDefaultRuntimeDir %s\nPidFile %s\nListen %s\n' "$base" "$base" "$pid_file" "$port"
		cat "$ROBOCONF_FILES_DIR/apache.conf"
		printf '<Proxy balancer://sites>\n'
		for ((i = 0; i < ${site_size:-0}; i++)); do
			address=site_${i}_ip site_port=site_${i}_port
			printf '\tBalancerMember http://%s:%s connectiontimeout=1 retry=2 disablereuse=On hcmethod=GET hcuri=/health hcinterval=1\n' \
				"${!address}" "${!site_port}"
		done
		printf '</Proxy>\n'
	} >"$config.new"
	apache2 -t -f "$config.new"
	mv "$config.new" "$config"
}
