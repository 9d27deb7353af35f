#!/bin/bash
# Removes the account with the last of its bindings. The database stays.
source "${0%/*}/lib/primary.sh"
source "${0%/*}/lib/accounts.sh"

former=$(claimed_account)
[[ $former ]] || exit 0

await_primary
lock_cluster
release_claim "$former"
rm "$account_file"
