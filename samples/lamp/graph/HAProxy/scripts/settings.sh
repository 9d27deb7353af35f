#!/bin/bash
# Sourced by the recipes of HAProxy: paths, and a function that writes the configuration.

base=/var/lib/lamp/$ROBOCONF_CLEAN_INSTANCE_PATH-$ROBOCONF_DOMAIN
config=$base/haproxy.cfg
pid_file=$base/haproxy.pid

# running looks for the folder in the arguments, because another process may have the number after a reboot.
running() { grep -qsF "$base" "/proc/$(cat "$pid_file" 2>/dev/null)/cmdline"; }

# HAProxy has a fixed number of servers. Each Tomcat takes one; the others are disabled.
servers=50
used=$((${Tomcat_size:-0} < servers ? ${Tomcat_size:-0} : servers))

# tomcat prints the address and the port of a Tomcat, counted from 0.
tomcat() {
	local address=Tomcat_${1}_ip tomcat_port=Tomcat_${1}_port
	printf '%s %s' "${!address}" "${!tomcat_port}"
}

# set_servers gives HAProxy the present Tomcats while it runs. A reload would start a new process, which does not count
# the connections of the old one, so the load would seem low. The commands are those of HAProxy's management guide, 9.3.
set_servers() {
	local i address tomcat_port commands='' answer
	for ((i = 0; i < servers; i++)); do
		if ((i < used)); then
			read -r address tomcat_port <<<"$(tomcat "$i")"
			commands+="set server tomcats/tomcat$i addr $address port $tomcat_port;"
			commands+="set server tomcats/tomcat$i state ready;set server tomcats/tomcat$i health up;"
		else
			commands+="set server tomcats/tomcat$i state maint;"
		fi
	done
	exec 3<>/dev/tcp/127.0.0.1/8405
	printf '%s\n' "${commands%;}" >&3
	answer=$(grep -v -e '^$' -e '^no need to change' -e 'changed from' <&3 || true)
	exec 3>&-
	if [ -n "$answer" ]; then
		echo "HAProxy refuses its new servers: $answer" >&2
		return 1
	fi
}

# write_config writes a configuration with the present Tomcats. An invalid one never replaces a valid one.
write_config() {
	local i address tomcat_port
	{
		cat "$ROBOCONF_FILES_DIR/haproxy.cfg"
		printf '\nfrontend http\n\tbind *:%s\n\tdefault_backend tomcats\n' "$port"
		printf '\nbackend tomcats\n\tbalance roundrobin\n\toption httpchk GET /\n\tdefault-server check inter 1s fall 2 rise 1\n'
		for ((i = 0; i < servers; i++)); do
			if ((i < used)); then
				read -r address tomcat_port <<<"$(tomcat "$i")"
				printf '\tserver tomcat%s %s:%s\n' "$i" "$address" "$tomcat_port"
			else
				printf '\tserver tomcat%s 127.0.0.1:8080 disabled\n' "$i"
			fi
		done
	} >"$config.new"
	haproxy -c -q -f "$config.new"
	mv "$config.new" "$config"
}
