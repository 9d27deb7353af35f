#!/bin/bash
# Sourced by the recipes of MySQL. port, database and user are exported by the component: see database.graph.

base=/var/lib/lamp/$ROBOCONF_CLEAN_INSTANCE_PATH-$ROBOCONF_DOMAIN
socket=$base/mysql.sock
pid_file=$base/mysql.pid

# running looks for the folder in the arguments, because another process may have the number after a reboot.
running() { grep -qsF "$base" "/proc/$(cat "$pid_file" 2>/dev/null)/cmdline"; }

# sql runs statements as the administrator, who needs no password on the local socket.
sql() { mariadb --no-defaults --socket="$socket" --user=root "$@"; }
