#!/bin/bash
source "${0%/*}/lib/primary.sh"
source "${0%/*}/lib/server.sh"

require_server_settings
require api_port '[0-9]+' 'a number'
require replication 'synchronous|asynchronous' 'synchronous or asynchronous'
[[ $(imported PatroniPeer 0 folder) == "$folder" ]] ||
	fail "folder of $ROBOCONF_INSTANCE_PATH and of each PatroniPeer must be the same"

own_folder postgres "$cluster"
chown --no-dereference postgres: "$folder"
echo '0 waiting for the etcd of this member' >"$cluster/health"

if has_data; then
	same_version PostgreSQL "$PGDATA" "$(<"$PGDATA/PG_VERSION")" "$version" 'All members need the same version'
	own_folder postgres "$PGDATA"
fi
