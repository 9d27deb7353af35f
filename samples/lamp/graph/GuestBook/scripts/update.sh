#!/bin/bash
# The database has a new address; the application is reloaded with it.
set -eu
. ./settings.sh

if [ "${MySQL_size:-0}" -eq 0 ]; then
	echo "no database is left: nothing to load"
	exit 0
fi
write_context
wait_for_answer
