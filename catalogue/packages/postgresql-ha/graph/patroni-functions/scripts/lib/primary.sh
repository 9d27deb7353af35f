# shellcheck shell=bash
# Lets the functions of postgresql.sh work on the primary, whichever member that is.
source "${0%/*}/lib/postgresql.sh"
source "${0%/*}/lib/cluster.sh"

# use_primary directs all further statements to the primary. It fails if there is none.
use_primary() {
	export PGSSLMODE=verify-full PGSSLROOTCERT=$cluster/ca.pem PGSSLCERT=$cluster/member.pem PGSSLKEY=$cluster/member.pem
	export PGTARGETSESSIONATTRS=primary PGCONNECT_TIMEOUT=2

	PGHOST=$(paste -sd , "$cluster/members")
	PGHOST=$(sql <<<'\echo :HOST')
}

# accepts_writes succeeds if the server is a primary whose commits do not wait for a missing standby.
accepts_writes() {
	local answer
	answer=$(sql <<-'END'
		SELECT NOT pg_is_in_recovery() AND (current_setting('synchronous_standby_names') = '' OR
			EXISTS (SELECT FROM pg_stat_replication WHERE state = 'streaming' AND sync_state IN ('sync', 'quorum')))
	END
	) && [[ $answer == t ]]
}

# await_primary is use_primary for a script that writes. It waits for the end of a failover.
await_primary() {
	local end=$((SECONDS + 30))
	until { use_primary && accepts_writes; } 2>/dev/null; do
		((SECONDS < end)) || fail 'the cluster has no primary that accepts writes; roboconf status names the members that are down'
		sleep 0.5
	done
}

# lock_cluster waits until no other member changes accounts or databases. The lock ends with this script.
lock_cluster() {
	local answer
	coproc lock { sql; }
	echo "SELECT 'locked' FROM pg_advisory_lock(hashtext('roboconf'));" >&"${lock[1]}"
	read -r answer <&"${lock[0]}" || true
	[[ $answer == locked ]] || fail 'the connection to the primary was lost'
}

# has_accounts prints t if the account of a binding can log in, and f otherwise.
has_accounts() {
	sql <<<"SELECT EXISTS (SELECT FROM pg_roles WHERE rolcanlogin AND NOT rolsuper AND pg_has_role(oid, 'roboconf:accounts', 'member'))"
}
