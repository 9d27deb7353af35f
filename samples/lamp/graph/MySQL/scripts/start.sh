#!/bin/bash
# Starts MariaDB; waits until it answers; creates the database of the application if necessary.
set -eu
. ./settings.sh

if ! running; then
	setsid mariadbd --no-defaults --user=mysql --datadir="$base/data" --socket="$socket" --port="$port" --bind-address=0.0.0.0 \
		--skip-name-resolve --innodb-log-file-size=8M </dev/null >"$base/mysql.log" 2>&1 &
	echo $! >"$pid_file"
fi
while [ "$SECONDS" -lt 180 ]; do
	if sql --execute='SELECT 1' >/dev/null 2>&1; then break; fi
	kill -0 "$(cat "$pid_file")" 2>/dev/null || break
	sleep 0.2
done
sql <<END || { tail -n 20 "$base/mysql.log" >&2; exit 1; }
CREATE DATABASE IF NOT EXISTS \`$database\` CHARACTER SET utf8mb4;
CREATE USER IF NOT EXISTS '$user'@'%';
GRANT SELECT, INSERT ON \`$database\`.* TO '$user'@'%';
END
sql "$database" <"$ROBOCONF_FILES_DIR/guestbook.sql"
echo "listens on port $port"
