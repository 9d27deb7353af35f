#!/bin/bash
# Starts Tomcat; waits until it listens.
set -eu
. ./settings.sh

if ! running; then
	rm -f "$pid_file"
	runuser -u tomcat -- "$CATALINA_HOME/bin/catalina.sh" start
fi
while [ "$SECONDS" -lt 180 ]; do
	if listens; then
		echo "listens on port $port"
		exit 0
	fi
	kill -0 "$(cat "$pid_file")" 2>/dev/null || break
	sleep 0.2
done
tail -n 20 "$CATALINA_BASE/logs/catalina.out" >&2
exit 1
