#!/bin/sh
# Process 1 of the pod of a manager: starts the manager when there is none, and lets it end in order.
umask 077
mkdir -p "$HOME" || exit 1
roboconf=$HOME/.local/share/roboconf/manager/program/roboconf
runs() { grep -qs '__manag[e]' /proc/[0-9]*/cmdline; }
deployed() { ls "$HOME"/.local/state/roboconf/sites/*/site.json >/dev/null 2>&1; }
# On a drained node, the other pods need the manager for some seconds to let their requests finish.
trap 'if runs; then sleep 8; fi; kill -TERM -1 2>/dev/null; while runs; do sleep 0.1; done; exit 0' TERM INT
missed=1
while :; do
	if runs || ! deployed; then
		missed=''
	elif [ -z "$missed" ]; then # a push may be replacing it
		missed=1
	else
		"$roboconf" manage
		missed=''
	fi
	sleep 2 &
	wait $!
done
