#!/bin/bash
# Stops Tomcat; waits until it has ended.
set -eu
. ./settings.sh

if running; then
	kill "$(cat "$pid_file")" || true
fi
for ((i = 0; i < 150; i++)); do
	running || break
	sleep 0.2
done
if running; then
	echo "does not stop: process $(cat "$pid_file")" >&2
	exit 1
fi
rm -f "$pid_file"
