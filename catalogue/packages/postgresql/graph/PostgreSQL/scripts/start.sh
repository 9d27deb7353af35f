#!/bin/bash
# Prepares the data before the server starts.
source "${0%/*}/lib/postgresql.sh"
source "${0%/*}/lib/server.sh"

# create_certificate makes a self-signed certificate with its key, for the clients that insist on TLS.
create_certificate() (
	umask 077
	pg openssl req -new -x509 -days 36500 -nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -subj /CN=postgresql \
		-config /dev/null -keyout - -out - 2>/dev/null | pg tee "$folder/server.new" >/dev/null ||
		fail 'openssl cannot create the certificate of the server'
	mv "$folder/server.new" "$folder/server.pem"
)

require_server_settings

# roboconf db upgrade leaves this script, which converts data that have another version than this machine. The package
# postgresql-ha leaves one that takes the data out of their cluster.
if [[ -f $PGDATA/roboconf-upgrade/convert.sh ]]; then
	own_folder postgres "$folder"
	pg sh "$PGDATA/roboconf-upgrade/convert.sh"
fi

if [[ -d $PGDATA ]]; then
	same_version PostgreSQL "$PGDATA" "$(<"$PGDATA/PG_VERSION")" "$version" \
		'While that version runs, "roboconf db upgrade" converts the data for a newer one'
fi
prepare_move postgresql PG_VERSION
own_folder postgres "$folder"
[[ -d $PGDATA ]] || create_data

[[ -s $folder/server.pem ]] || create_certificate

# The settings are checked before the data are opened, because an upgrade can be rolled back only until then.
pg postgres --config-file="$ROBOCONF_CONFIG_DIR/postgresql.conf" -C port >/dev/null

# Each binding that still exists starts after the server, and creates its account again.
lock_accounts
