#!/bin/bash
# Starts HAProxy with the present Tomcats.
set -eu
. ./settings.sh

write_config
if running; then
	set_servers
	echo "already running: it has the present Tomcats now"
	exit 0
fi
haproxy -D -f "$config" -p "$pid_file"
echo "listens on port $port, ${Tomcat_size:-0} Tomcat(s) behind"
