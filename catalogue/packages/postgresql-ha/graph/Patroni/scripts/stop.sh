#!/bin/bash
# Stops Patroni, which stops PostgreSQL. A primary sends its last writes to the standbys, and then hands over to one of them.
source "${0%/*}/lib/primary.sh"

export PGCONNECT_TIMEOUT=2

has_replayed() { [[ $(sql -v position="$1" <<<"SELECT pg_last_wal_replay_lsn() >= :'position'") == t ]]; }

# is_up_to_date succeeds if this member is the primary, or has what the primary has written until now.
is_up_to_date() {
	local position
	[[ $(sql <<<'SELECT pg_is_in_recovery()') != f ]] || return 0

	if ! position=$(use_primary && sql <<<'SELECT pg_current_wal_flush_lsn()'); then
		position=$(sql <<<'SELECT greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())') || return
	fi
	wait_for 3 has_replayed "$position"
}

is_closed() { is_up_to_date && [[ $(has_accounts) == f ]]; }

runs_patroni() { grep -qsF "$cluster/patroni.yml" "/proc/$1/cmdline"; }

pid=$(cat "$cluster/patroni.pid" 2>/dev/null) || exit 0
runs_patroni "$pid" || exit 0

closed=false
if pg pg_isready --quiet; then
	if is_closed 2>/dev/null; then closed=true; fi
	sql <<<CHECKPOINT || true # shortens the shutdown, and so the time without a primary
fi

kill "$pid"
while runs_patroni "$pid"; do sleep 0.1; done

if $closed; then
	pg touch "$cluster/closed"
	sync "$cluster"
fi
