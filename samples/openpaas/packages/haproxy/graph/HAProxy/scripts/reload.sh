#!/bin/bash
# Gives HAProxy the present backends. The signal has no result, so the files are checked first.
source "${0%/*}/lib/backends.sh"

# handles_reload tells whether the master catches SIGUSR2 (proc(5), SigCgt). It does not while it is still starting or
# reloading, although its worker may already answer.
handles_reload() {
	[[ $(<"/proc/$MAINPID/status") =~ SigCgt:[[:blank:]]*([0-9a-f]+) ]] && ((0x${BASH_REMATCH[1]} & 1 << 11))
}

/usr/sbin/haproxy -c -q "${config[@]}"
wait_for 30 handles_reload || fail 'HAProxy is still busy with its last start or reload'
kill -USR2 "$MAINPID"
