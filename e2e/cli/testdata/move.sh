#!/bin/bash
# Moves a server whose databases and accounts are files. Arguments: the library of the package base, an empty folder.
# shellcheck disable=SC1091,SC2034
source "$1/base.sh"
source "$1/backups.sh"
old=$2/server folder=$2/server backups=$2/backups keep=7

list_databases() { ls "$old/data/db"; }
list_accounts() { ls "$old/accounts"; }
remove_account() { rm "$old/accounts/$1" && echo last >>"$old/data/db/$1"; }
is_empty() { false; }
dump_database() { cat "$old/data/db/$1"; }
load_database() { cat >"$folder/new/db/$1"; }
prepare_new() { folder=$old/17 && prepare_move test db; }
refused() { if (prepare_new); then fail "the new server starts $1"; fi; }

mkdir -p "$old/data/db" "$old/accounts"
touch "$old"/data/db/{shop,blog,dropped} "$old/accounts/shop"
back_up
refused "with a regular backup"
touch "$old/move"
back_up
cancel_move
refused "although the old one was opened again"
rm "$old/data/db/dropped"
touch "$old/move" "$old/accounts/blog"
back_up
(
	prepare_new
	mkdir -p "$folder/new/db"
	restore_all
	adopt_data
)
diff -r "$old/data" "$old/17/data"
(prepare_new)
cancel_move
refused "with data that the old one has changed since"
