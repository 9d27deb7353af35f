#!/bin/bash
# Removes the account. Its retained messages stay.
source "${0%/*}/lib/accounts.sh"

if [[ -f $directory/passwords ]]; then
	rm -f "$directory"/{passwords,acl}
	apply
fi
