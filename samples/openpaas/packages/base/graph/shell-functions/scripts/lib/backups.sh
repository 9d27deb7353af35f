# shellcheck shell=bash
# Backups of a database server, as files $backups/DATABASE.TIME.dump. They need base.sh, and functions of the recipe:
#   list_databases           prints the databases of bindings, one on each line
#   is_empty DATABASE        succeeds if it is missing or has no table
#   dump_database DATABASE   prints a dump
#   load_database DATABASE   creates or replaces it, with the dump on the standard input. It calls save_for_undo
#                            when it knows that the dump is good, and before it changes the database

# backups_of DATABASE prints the files of its regular backups, the newest first.
backups_of() {
	[[ ! -d $backups ]] || find -H "$backups" -maxdepth 1 -name "$1.[0-9]*.dump" | LC_ALL=C sort -r
}

# save_database DATABASE LABEL writes a backup. The file gets its name only when it is complete and on the disk.
save_database() {
	local file=$backups/$1.$2.dump partial=$backups/partial
	if install -d -m 700 "$backups" && (umask 077 && dump_database "$1" >"$partial") && sync "$partial" &&
		mv "$partial" "$file"; then
		echo "saved $file"
	else
		rm -f "$partial"
		return 1
	fi
}

# save_for_undo DATABASE saves what a restore is about to replace.
save_for_undo() {
	is_empty "$1" || save_database "$1" before-restore ||
		fail "nothing is restored, because the present data of $1 cannot be saved: make room, or drop that database"
} </dev/null

# back_up saves each database, and keeps its $keep newest backups.
back_up() {
	local databases name failed=()
	require backups '/.+' 'an absolute path'
	require keep '[1-9][0-9]{0,5}' 'a number from 1 on'
	databases=$(list_databases)
	for name in $databases; do
		if is_empty "$name"; then
			echo "$name has no table, so its backups stay as they are"
		elif save_database "$name" "$(date -u +%FT%H%M%S)"; then
			backups_of "$name" | tail -n +$((keep + 1)) | xargs -r -d '\n' rm --
		else
			failed+=("$name")
		fi
	done
	((${#failed[@]} == 0)) || fail "no backup of ${failed[*]} was written; the former ones are kept"
}

# how_to_move PACKAGE VERSION prints how data get to another version of the server.
how_to_move() {
	echo "To move them, run roboconf run $1-backup there, then come back with \"folder: $folder/$2;\" in the instance"
}

# last_change FOLDER PATTERN prints when the newest of some files was written, in seconds.
last_change() { find -H "$1" -type f -name "$2" -printf '%Ts\n' | sort -n | tail -n 1; }

# require_backup PACKAGE FILE fails if such a move lacks a recent backup. The data of each server have that file.
# A server writes when it stops, so its files are always somewhat newer than the backup.
require_backup() {
	local former=${folder%/*} minutes advice="Go back to that folder and its version, and run roboconf run $1-backup"
	[[ -e $former/data/$2 ]] || return 0
	compgen -G "$backups/*.[0-9]*.dump" >/dev/null ||
		fail "$former has data, but $backups has no backup, so the server would be empty." "$advice"
	minutes=$((($(last_change "$former/data" '*') - $(last_change "$backups" '*.[0-9]*.dump')) / 60))
	((minutes <= 15)) ||
		fail "the server of $former ran for $minutes minutes after its last backup, so data may be lost." \
			"$advice. If nothing was written since, touch that backup in $backups"
}

# restore_all loads the newest backup of each database into a new server.
restore_all() {
	local file name
	for file in "$backups"/*.[0-9]*.dump; do
		name=${file##*/} name=${name%%.*}
		[[ -f $file && $file == "$(backups_of "$name" | sed -n 1p)" ]] || continue
		echo "the server has no data, so $name is restored from $file"
		(load_database "$name" <"$file") &
		wait $! || fail "$file cannot be restored: move it away to use the backup before it" # || alone would turn off set -e
	done
}

# restore loads the backup in the name of the instance, because a command cannot set variables: restore_ID_BACKUP.
# BACKUP is a database, or the name of a file.
restore() {
	local wanted=${ROBOCONF_INSTANCE_NAME#restore_*_} file name known
	name=${wanted%%.*} file=$backups/${wanted%.dump}.dump

	# The instance of a failed restore stays, and a repair of the machine would start it again.
	if grep -qsxF "$ROBOCONF_INSTANCE_NAME" "$backups/last-restore"; then
		echo "nothing is restored, because this restore was tried before"
		return
	fi
	install -d -m 700 "$backups"
	echo "$ROBOCONF_INSTANCE_NAME" >"$backups/last-restore"

	if [[ $wanted == "$name" ]]; then file=$(backups_of "$name" | sed -n 1p); fi
	if [[ ! -f $file ]]; then
		known=$(find -H "$backups" -maxdepth 1 -name '*.dump' -printf '%f\n' | LC_ALL=C sort | sed 's/\.dump$//' | xargs)
		fail "there is no backup $wanted; $backups has ${known:-none}"
	fi
	exec <"$file" # it may be the file that is replaced next
	load_database "$name"
	echo "restored $name from $file"
}
