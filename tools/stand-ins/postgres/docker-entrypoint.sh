#!/usr/bin/env bash
set -eo pipefail
[[ $1 != -* ]] || set -- postgres "$@"
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
	mkdir -p "$PGDATA"
	chown -R postgres "$PGDATA"
	exec gosu postgres "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
	[ -z "$POSTGRES_PASSWORD_FILE" ] || POSTGRES_PASSWORD=$(<"$POSTGRES_PASSWORD_FILE")
	user=${POSTGRES_USER:-postgres} method=${POSTGRES_HOST_AUTH_METHOD:-md5}
	database=${POSTGRES_DB:-$user}
	[ "$method" = trust ] || : "${POSTGRES_PASSWORD:?the database is uninitialized and needs a password}"
	initdb --username "$user" --pwfile <(echo "${POSTGRES_PASSWORD:-unused}")
	echo "host all all all $method" >>"$PGDATA/pg_hba.conf"
	# As in the official image, the temporary server listens only on its socket.
	pg_ctl -w -o "-c listen_addresses='' -p 5432" start
	sql() { PGHOST='' psql -v ON_ERROR_STOP=1 -p 5432 -U "$user" "$@"; }
	[ "$database" = postgres ] || sql -d postgres -c "CREATE DATABASE \"$database\""
	for file in /docker-entrypoint-initdb.d/*; do
		case $file in
		*.sh) POSTGRES_USER=$user POSTGRES_DB=$database bash "$file" ;;
		*.sql) sql -d "$database" -f "$file" ;;
		*.sql.gz) gunzip -c "$file" | sql -d "$database" ;;
		esac
	done
	pg_ctl -w -m fast stop
fi
exec "$@"
