#!/bin/bash
# Creates the database if it is missing, and the account anew, so that it keeps no former right or password.
source "${0%/*}/lib/mariadb.sh"

require_name database 'sys|information_schema|performance_schema'
claim_account 'public|none'
cancel_move
remove_account "$user"
create_database "$database"
# In a GRANT, the name of the database is a pattern in which _ matches any character.
sql <<-END
	CREATE USER '$user'@'%' IDENTIFIED BY '$password';
	GRANT 'roboconf:accounts' TO '$user'@'%';
	GRANT ALL ON \`${database//_/\\_}\`.* TO '$user'@'%';
END
