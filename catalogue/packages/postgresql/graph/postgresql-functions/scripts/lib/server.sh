# shellcheck shell=bash
# Prepares the data of a server that is not running. It needs the functions of postgresql.sh.

# require_server_settings checks the variables of the server.
require_server_settings() {
	require folder '(/[A-Za-z0-9._-]+)+' 'an absolute path without blanks'
	require backups '/.+' 'an absolute path'
	require port '[0-9]+' 'a number'
	require connections '[0-9]+' 'a number'
	require memory '[0-9]+[kMG]B' 'a size such as 128MB'
	require preload '([a-z0-9_-]+(, *[a-z0-9_-]+)*)?' 'names of libraries, separated by commas'
}

# create_data makes the folder $PGDATA, with what the backups have. An interrupted start leaves no partial data.
create_data() {
	PGDATA=$folder/new initialize_data
	adopt_data
}

initialize_data() (
	rm -rf "$PGDATA"
	pg initdb --username=postgres --auth=trust --encoding=UTF8 --locale=C.UTF-8 --data-checksums >/dev/null
	pg pg_ctl start --silent --options="-c listen_addresses= -k $folder -c unix_socket_permissions=0700 -c log_min_messages=fatal"
	trap 'pg pg_ctl stop --silent --timeout=600' EXIT
	sql <<-'END'
		CREATE ROLE "roboconf:accounts";
		REVOKE ALL ON DATABASE postgres, template1 FROM PUBLIC;
	END
	restore_all
)

# postgres_access prints the statement that says whether accounts may open the database postgres. In a lab, accounts may
# create databases, for which their tools connect to that one.
postgres_access() {
	if [[ ${ROBOCONF_LAB-} == true ]]; then
		echo 'GRANT CONNECT ON DATABASE postgres TO "roboconf:accounts"'
	else
		echo 'REVOKE CONNECT ON DATABASE postgres FROM "roboconf:accounts"'
	fi
}

# lock_accounts prevents the logins of all bindings.
lock_accounts() {
	pg postgres --single -j -c exit_on_error=on -c log_checkpoints=off postgres >/dev/null <<-SQL
		DO \$\$ DECLARE account regrole; BEGIN
			$(postgres_access);
			FOR account IN SELECT member FROM pg_auth_members WHERE roleid = '"roboconf:accounts"'::regrole LOOP
				EXECUTE format('ALTER ROLE %s NOLOGIN PASSWORD NULL', account);
			END LOOP;
		END \$\$;
	SQL
}
