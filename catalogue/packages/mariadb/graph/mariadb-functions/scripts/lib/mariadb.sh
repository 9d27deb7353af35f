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
	client mariadb-dump --single-transaction --routines --events --hex-blob --max-allowed-packet=1G "$1" | gzip
}

drop_database() { sql <<<"DROP DATABASE IF EXISTS \`$1\`"; }

# replace_database NAME loads the dump into a new database. Each open of /dev/stdin reads the file from its beginning.
replace_database() {
	drop_database "$1" && create_database "$1" &&
		gzip --decompress </dev/stdin | sql --binary-mode --max-allowed-packet=1G "$1"
}

# load_database tries the dump in another database first, because MariaDB can neither rename one nor undo its removal.
load_database() {
	if ! is_empty "$1"; then
		if ! replace_database "$1:trial"; then
			drop_database "$1:trial"
			fail "the backup of $1 cannot be loaded; the database is unchanged"
		fi
		drop_database "$1:trial"
		save_for_undo "$1"
	fi
	replace_database "$1" || fail "only a part of $1 was loaded: restore another backup, such as $1.before-restore"
}
