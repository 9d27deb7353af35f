#!/bin/bash
# Runs Patroni, once this member knows to which cluster it belongs.
source "${0%/*}/lib/primary.sh"
source "${0%/*}/lib/server.sh"
source "${0%/*}/lib/configuration.sh"
source "${0%/*}/lib/health.sh"

# adopt_server makes the data of a single server those of the cluster. Each binding unlocks its account again.
adopt_server() {
	local kit=${leave_script%/*}
	sed -i '/# postgresql-ha$/d' "$PGDATA/postgresql.conf"
	lock_accounts
	pg touch "$cluster/closed" "$cluster/alone"

	# What roboconf db upgrade has left is not for the standbys.
	if [[ -d $kit ]]; then mv --backup=numbered -T "$kit" "$folder/roboconf-upgrade.before-cluster"; fi

	# Versions of the package postgresql before 1.5 do not run leave.sh. This line keeps them from opening the data.
	echo "include 'the-data-of-a-cluster-need-the-package-postgresql-ha' # postgresql-ha" >>"$PGDATA/postgresql.conf"
	pg mkdir "$kit"
	pg tee "$leave_script" <"${0%/*}/lib/leave.sh" >/dev/null
	sync "$leave_script" "$PGDATA/postgresql.conf" "$cluster"
}

run_patroni() {
	local account=()
	if ((EUID == 0)); then account=(setpriv --reuid postgres --regid "$(id -g postgres)" --init-groups --); fi

	echo "$BASHPID" >"$cluster/patroni.pid"
	exec env -i -C / PATH="$PATH" LC_ALL=C.UTF-8 HOME="$cluster" "${account[@]}" patroni "$cluster/patroni.yml"
}

until is_established || etcd_has_quorum "$(imported PatroniPeer 0 client_port)"; do
	echo "0 $(cat "$cluster/etcd-status" 2>/dev/null || echo 'waiting for the etcd of this member')" | write_file "$cluster/health"
	sleep 1
done

if [[ -e $cluster/founder ]] && ! has_data; then create_data; fi
rm -f "$cluster/founder"
if has_data && ! belongs_to_cluster; then adopt_server; fi

pg mkdir -p "$cluster/postgresql"
pg touch "$cluster"/postgresql/{postgresql.conf,postgresql.base.conf,pg_ident.conf}
print_configuration | pg tee "$cluster/patroni.yml" >/dev/null

# PostgreSQL only takes some of the shared settings when it starts.
mapfile -t others < <(other_hosts)
if has_data; then share_settings "${others[@]}" || true; fi

watch_member &
watcher=$!

status=0
(run_patroni) || status=$?

# A primary without its Patroni loses the leader lock unawares, and must not acknowledge further writes.
kill "$watcher" 2>/dev/null || true
pg pg_ctl stop --silent --mode=fast --timeout=30 2>/dev/null || pg pg_ctl stop --silent --mode=immediate 2>/dev/null || true
exit "$status"
