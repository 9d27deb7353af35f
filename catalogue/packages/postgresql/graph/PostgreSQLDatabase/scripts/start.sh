#!/bin/bash
# Creates the database if it is missing, and the account anew, so that it keeps no former right or password.
source "${0%/*}/lib/postgresql.sh"
source "${0%/*}/lib/settings.sh"
source "${0%/*}/lib/passwords.sh"

require_name database 'template[01]'
require_more_databases
require_locale
require_extensions
claim_account 'pg_.*|public|none'
cancel_move
remove_account "$user"
prepare_database "$database"
sql -v user="$user" -v owner="$database:owner" <<-'END'
	\getenv password password
	BEGIN;
	CREATE ROLE :"user" LOGIN PASSWORD :'password' IN ROLE "roboconf:accounts", :"owner";
	ALTER ROLE :"user" SET role = :'owner';
	COMMIT;
END
resume_rotation

for name in "${more[@]}"; do prepare_database "$name"; done
grant_databases
