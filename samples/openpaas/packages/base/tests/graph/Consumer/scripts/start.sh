#!/bin/bash
source "${0%/*}/lib/base.sh"

# prints TEXT COMMAND... fails unless the command succeeds with that output.
prints() {
	local got
	got=$("${@:2}")
	[[ $got == "$1" ]] || fail "${*:2} prints '$got' instead of '$1'"
}

# refuses TEXT COMMAND... fails unless the command fails with a message that contains the text.
refuses() {
	local got
	if got=$("${@:2}" 2>&1); then fail "${*:2} succeeds"; fi
	[[ $got == *"$1"* ]] || fail "${*:2} says '$got' instead of '$1'"
}

prints 8000 imported http-backend 0 port
prints / imported http-backend 0 health
prints '' imported http-backend 1 port

require token '[a-z0-9]+' 'a word'
refuses 'must be one letter' require token '[a-z]' 'one letter'

prints "$ROBOCONF_DATA_DIR" data_folder
folder=relative refuses 'must be an absolute path' data_folder

data=/srv/$ROBOCONF_INSTANCE_NAME
own_folder nobody "$data"
prints nobody as_user nobody id -un
as_user nobody touch "$data/file"

mark_version Notes "$data" 1
mark_version Notes "$data" 1
refuses 'has data of Notes 1, but this machine has Notes 2' mark_version Notes "$data" 2

(sleep 0.3 && touch "$data/late") &
wait_for 20 test -f "$data/late"
refuses 'never' wait_for 0 ls "$data/never"
