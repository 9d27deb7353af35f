#!/bin/bash
# Locks each folder below the first argument, then becomes the command in the others, which keeps the locks.
# A node that returns to its swarm starts the next task while the former one still stops.
trap 'exit 0' TERM INT
if ! command -v flock >/dev/null; then
	echo "roboconf: a machine with volumes needs the program flock in its image (Debian: util-linux)" >&2
	exit 127
fi
for folder in "$1"/*; do
	exec {lock}<"$folder" || exit
	flock -n "$lock" || echo "roboconf: waiting for the container that still uses the volume ${folder##*/}" >&2
	until flock -n "$lock"; do sleep 0.2; done
done
shift
exec "$@"
