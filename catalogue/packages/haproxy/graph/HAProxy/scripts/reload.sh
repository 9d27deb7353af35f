#!/bin/bash
# Gives HAProxy the present backends. The signal has no result, so the files are checked first.
source "${0%/*}/lib/backends.sh"

/usr/sbin/haproxy -c -q "${config[@]}"
kill -USR2 "$MAINPID"
