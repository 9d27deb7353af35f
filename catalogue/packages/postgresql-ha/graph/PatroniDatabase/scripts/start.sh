#!/bin/bash
# Creates the database and the account on the primary, unless another member has done that.
source "${0%/*}/lib/primary.sh"
source "${0%/*}/lib/server.sh"
source "${0%/*}/lib/settings.sh"
source "${0%/*}/lib/accounts.sh"

require_name database 'template[01]'
require_more_databases

former=$(claimed_account)
if [[ $former && $former != "$user" ]]; then
	(await_primary && lock_cluster && release_claim "$former")
fi
rm -f "$account_file" # otherwise claim_account would remove the account, which the consumer is using
claim_account 'pg_.*|public|none'

if is_prepared 2>/dev/null; then exit 0; fi

await_primary
lock_cluster
require_locale
require_extensions
require_own_account
rm -f "$cluster/closed"

# A new locale needs a copy of the database, during which nothing may write to it.
for name in "$database" "${more[@]}"; do
	if [[ $locale ]] && database_exists "$name" && [[ $(locale_of "$name") != "$icu_locale" ]]; then disconnect_account; fi
	prepare_database "$name"
done

grant_databases
sql <<<"$(postgres_access)"
save_account
