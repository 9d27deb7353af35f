#!/bin/bash
# Writes the configuration, so that a restart applies another port. Starts Mosquitto; waits until it listens.
set -eu
. ./settings.sh

cat >"$base/mosquitto.conf" <<END
# Anonymous access is allowed, because this is a demonstration on a private network.
listener $port
allow_anonymous true
# Retained messages survive a restart of the broker.
persistence true
persistence_location $base/
END

if ! running; then
	setsid mosquitto -c "$base/mosquitto.conf" </dev/null >"$base/log" 2>&1 &
	echo $! >"$pid_file"
fi
for ((i = 0; i < 300; i++)); do
	if listens; then
		echo "listens on port $port"
		exit 0
	fi
	kill -0 "$(cat "$pid_file")" 2>/dev/null || break
	sleep 0.1
done
tail -n 20 "$base/log" >&2
exit 1
