#!/bin/bash
# Prepares the folder for data, with the accounts that are deployed.
source "${0%/*}/lib/accounts.sh"

require folder '/[[:graph:]]+' 'an absolute path without blanks'
own_folder mosquitto "$folder"
chmod 700 "$folder"
[[ $(/usr/sbin/mosquitto -h || true) =~ version\ ([0-9]+) ]] || fail 'mosquitto -h names no version'
mark_version Mosquitto "$folder" "${BASH_REMATCH[1]}"
join_accounts "$directory"
