#!/usr/bin/env bash
# The entry point of MySQL and of MariaDB.
set -eo pipefail
[[ $1 != -* ]] || set -- mysqld "$@"
[[ $1 = mysqld || $1 = mariadbd ]] || exec "$@"
if [ "$(id -u)" = 0 ]; then
	chown -R mysql /var/lib/mysql
	exec gosu mysql "$0" "$@"
fi

# setting NAME prints MARIADB_NAME or MYSQL_NAME, or the file that NAME_FILE names.
setting() {
	local name file
	for name in "MARIADB_$1" "MYSQL_$1"; do
		file=${name}_FILE
		if [ -n "${!file}" ]; then cat "${!file}" && return; fi
		if [ -n "${!name}" ]; then echo "${!name}" && return; fi
	done
}

if [ ! -d /var/lib/mysql/mysql ]; then
	password=$(setting ROOT_PASSWORD) database=$(setting DATABASE) user=$(setting USER)
	[ -z "$(setting RANDOM_ROOT_PASSWORD)" ] || password=$(head -c 18 /dev/urandom | base64)
	[ -n "$(setting ALLOW_EMPTY_PASSWORD)$(setting ALLOW_EMPTY_ROOT_PASSWORD)" ] ||
		: "${password:?the database is uninitialized and needs a root password}"
	if command -v mariadb-install-db >/dev/null; then
		mariadb-install-db --auth-root-authentication-method=normal --skip-test-db
	else
		"$@" --initialize-insecure
	fi
	# As in the official images, the temporary server listens only on its socket.
	"$@" --skip-networking &
	sql() { MYSQL_PWD='' mysql --protocol socket -h localhost -u root "$@"; }
	until sql -e 'SELECT 1' &>/dev/null; do kill -0 $! && sleep 0.2 || exit 1; done
	[ -z "$database" ] || sql -e "CREATE DATABASE \`$database\`"
	[ -z "$user" ] || sql -e "CREATE USER '$user'@'%' IDENTIFIED BY '$(setting PASSWORD)'"
	[ -z "$user" ] || [ -z "$database" ] || sql -e "GRANT ALL ON \`$database\`.* TO '$user'@'%'"
	for file in /docker-entrypoint-initdb.d/*; do
		case $file in
		*.sh) bash "$file" ;;
		*.sql) sql ${database:+"$database"} <"$file" ;;
		*.sql.gz) gunzip -c "$file" | sql ${database:+"$database"} ;;
		esac
	done
	sql -e "CREATE USER root@'%' IDENTIFIED BY '$password'; GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
		ALTER USER root@localhost IDENTIFIED BY '$password'; SHUTDOWN"
	wait
fi
exec "$@"
