#!/bin/bash
# Creates the database if it is missing, and the account anew, so that it keeps no former right or password.
source "${0%/*}/lib/postgresql.sh"

require_name database 'template[01]'
claim_account 'pg_.*|public|none'
cancel_move
remove_account "$user"
create_database "$database" "$database:owner"
sql -v user="$user" -v owner="$database:owner" <<-'END'
	\getenv password password
	BEGIN;
	CREATE ROLE :"user" LOGIN PASSWORD :'password' IN ROLE "roboconf:accounts", :"owner";
	ALTER ROLE :"user" SET role = :'owner';
	COMMIT;
END
