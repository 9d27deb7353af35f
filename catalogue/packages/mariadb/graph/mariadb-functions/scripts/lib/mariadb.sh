# shellcheck shell=bash
# What the recipes of MariaDB have in common. The role roboconf:accounts has no rights; it marks the accounts of bindings.
# Names and passwords are put into statements as they are, because binding.sh allows no quotes in them.
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/binding.sh"
source "${0%/*}/lib/backups.sh"

export PATH=$PATH:/usr/sbin
socket=$folder/mariadb.sock
admin=$(as_user mysql id -un)

# client PROGRAM OPTION... runs a client with the account of the server, which the plugin unix_socket admits.
client() {
	as_user mysql "$1" --no-defaults --socket="$socket" --user="$admin" --default-character-set=utf8mb4 "${@:2}"
}

# sql OPTION... runs the statements on the standard input. It does not print one that fails, because of passwords.
sql() { client mariadb --batch --skip-column-names --loose-skip-print-query-on-error "$@"; }

create_database() { sql <<<"CREATE DATABASE IF NOT EXISTS \`$1\` CHARACTER SET utf8mb4"; }

# require_more_databases sets the array more to the other databases of a binding, whose suffixes are in more_databases.
require_more_databases() {
	local suffix suffixes another
	more=()
	read -ra suffixes <<<"${more_databases-}"
	for suffix in "${suffixes[@]}"; do
		another=${database}_$suffix
		[[ $another =~ ^[A-Za-z0-9_-]{1,50}$ ]] ||
			fail "more_databases of $ROBOCONF_INSTANCE_PATH gives the name \"$another\", but a name has at most 50" \
				"letters, digits, _ and -"
		more+=("$another")
	done
}

# remove_account USER drops the account of a binding, and ends its connections.
remove_account() {
	local found
	client mariadb-admin ping &>/dev/null || return 0 # the next start of the server locks it
	found=$(sql <<<"SELECT 1 FROM mysql.roles_mapping WHERE User = '$1' AND Host = '%' AND Role = 'roboconf:accounts'")
	if [[ $found ]]; then sql <<<"DROP USER '$1'@'%'; KILL CONNECTION USER '$1'@'%'"; fi
}

list_accounts() { sql <<<"SELECT User FROM mysql.roles_mapping WHERE Host = '%' AND Role = 'roboconf:accounts'"; }

list_databases() {
	sql <<-'END'
		SELECT schema_name FROM information_schema.schemata WHERE schema_name REGEXP '^[A-Za-z0-9][A-Za-z0-9_-]*$'
			AND schema_name NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')
	END
}

is_empty() { [[ $(sql <<<"SELECT count(*) FROM information_schema.tables WHERE table_schema = BINARY '$1'") == 0 ]]; }

dump_database() {
	client mariadb-dump --single-transaction --routines --events --hex-blob --max-allowed-packet=1G "$@" | gzip
}

drop_database() { sql <<<"DROP DATABASE IF EXISTS \`$1\`"; }

# start_private FOLDER OPTION... creates new data, and starts a server for them that only listens on $socket.
start_private() {
	cd / || return
	rm -rf "$1"
	as_user mysql mariadb-install-db --no-defaults --datadir="$1" --skip-test-db --skip-name-resolve \
		--auth-root-socket-user="$admin" "${@:2}" >/dev/null || return
	as_user mysql mariadbd --no-defaults --datadir="$1" --socket="$socket" --pid-file=new.pid --skip-networking \
		--log-warnings=0 --log-error=private.err "${@:2}" &
	private_server=$!

	# The log is only shown here, because its last lines would hide the cause of any other failure.
	if ! wait_for 120 client mariadb-admin ping; then
		cat "$1/private.err" >&2
		return 1
	fi
}

stop_private() { client mariadb-admin shutdown && wait "$private_server"; }

# read_dump prints the statements of the dump. Each open of /dev/stdin reads the file from its beginning.
# The locks are left out, because a locked table cannot use the sequence that gives its default values.
read_dump() { gzip --decompress </dev/stdin | LC_ALL=C sed '/^LOCK TABLES .* WRITE;$/d'; }

# create_definers NAME creates the missing accounts that the views and routines of a dump name, because a view cannot
# be created unless its account may call its functions. They are locked, and a binding with their name replaces them.
create_definers() {
	local definers user host
	# shellcheck disable=SC2016 # the backticks are those of SQL
	definers=$(read_dump | LC_ALL=C sed -nE \
		's,^(/\*!|CREATE ).*DEFINER=`([A-Za-z0-9_.-]+)`@`([A-Za-z0-9_.%:-]+)`.*,\2 \3,p' | sort -u) || return
	while read -r user host; do
		[[ $user && ! $(sql <<<"SELECT 1 FROM mysql.global_priv WHERE User = '$user' AND Host = '$host'") ]] || continue
		sql <<-END || return
			CREATE ROLE IF NOT EXISTS 'roboconf:accounts';
			CREATE USER '$user'@'$host' ACCOUNT LOCK;
			GRANT 'roboconf:accounts' TO '$user'@'$host';
			GRANT ALL ON \`${1//_/\\_}\`.* TO '$user'@'$host';
		END
	done <<<"$definers"
}

# replace_database NAME loads the dump into a new database.
replace_database() {
	local limit status=0
	create_definers "$1" || return

	# A dump has binary values in hexadecimal, so a row can exceed the limit under which it was written.
	limit=$(sql <<<'SELECT @@global.max_allowed_packet; SET GLOBAL max_allowed_packet = 1073741824') || return
	drop_database "$1" && create_database "$1" && read_dump | sql --binary-mode --max-allowed-packet=1G "$1" ||
		status=$?
	sql <<<"SET GLOBAL max_allowed_packet = $limit" && return "$status"
}

# try_dump NAME loads the dump into a temporary server. Another database of this server would not do, because triggers
# and sequences name their database.
try_dump() (
	socket=$folder/trial.sock
	trap 'stop_private; rm -rf "$folder/trial"' EXIT
	start_private "$folder/trial" --innodb-buffer-pool-size=32M --innodb-log-file-size=16M </dev/null || exit
	replace_database "$1"
)

verify_dump() {
	local size schema=$backups/partial status=0
	size=$(sql <<<"SELECT coalesce(sum(data_length + index_length), 0) FROM information_schema.tables
		WHERE table_schema = BINARY '$1'") || return
	if can_verify_rows "$1" "$size"; then
		try_dump "$1"
		return
	fi

	dump_database --no-data "$1" >"$schema" && try_dump "$1" <"$schema" || status=$?
	rm -f "$schema"
	return "$status"
}

# load_database tries the dump first, because MariaDB can neither rename a database nor undo its removal.
load_database() {
	local cause
	if ! is_empty "$1"; then
		with_cause try_dump "$1" || fail "the backup of $1 cannot be loaded, so the database is unchanged: $cause"
		save_for_undo "$1"
	fi
	with_cause replace_database "$1" ||
		fail "only a part of $1 was loaded, so restore another backup, such as $1.before-restore: $cause"
}
