# shellcheck shell=bash
# Watches this member while Patroni runs. It needs primary.sh and configuration.sh.

# current_role prints primary, streaming, behind (a standby that receives nothing), or down.
current_role() {
	sql 2>/dev/null <<-'END' || echo down
		SELECT CASE WHEN NOT pg_is_in_recovery() THEN 'primary'
			WHEN EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming') THEN 'streaming' ELSE 'behind' END
	END
}

# has_company succeeds if another member has the data too. pg_basebackup also streams, while it is still copying them.
has_company() {
	local answer
	answer=$(sql <<-'END'
		SELECT pg_is_in_recovery() OR
			EXISTS (SELECT FROM pg_stat_replication WHERE state = 'streaming' AND application_name <> 'pg_basebackup')
	END
	) && [[ $answer == t ]]
}

patroni_says() { request "https://$host:$api_port/$1" --fail --output /dev/null; }

# find_problem ROLE prints why this member cannot do its part, or nothing. A rolling update continues with the next member
# once this one has no problem.
find_problem() {
	case $1 in
	down)
		if has_data; then echo 'PostgreSQL is not running yet'; else echo 'waiting for a copy of the data of the primary'; fi
		;;
	behind) echo 'this standby receives nothing from a primary' ;;
	primary)
		if ! patroni_says primary; then
			echo 'Patroni does not hold the leader lock'
		elif ! accepts_writes; then
			echo 'writes wait, because no standby is connected'
		fi
		;;
	streaming)
		[[ $(synchronous_mode) != '"quorum"' ]] || patroni_says quorum || echo 'this standby is catching up'
		;;
	esac
}

# lacks_wal succeeds if the primary has removed the WAL that this standby needs next, as after a long absence.
lacks_wal() (
	position=$(sql <<<'SELECT greatest(pg_last_wal_replay_lsn(), pg_last_wal_receive_lsn())') || return
	use_primary && accepts_writes || return
	answer=$(sql -v position="$position" <<-'END'
		SELECT min(substr(name, 9)) > substr(pg_walfile_name(:'position'::pg_lsn + 1), 9) FROM pg_ls_waldir()
			WHERE name ~ '^[0-9A-F]{24}$'
	END
	) && [[ $answer == t ]]
)

# end_hung_patroni kills Patroni if its API has not answered for half the time of the leader lock, which it then cannot
# renew either. run.sh stops the primary before another member takes over. It takes the place of a watchdog device.
end_hung_patroni() {
	local status=0
	patroni_says liveness || status=$?

	if ((status != 28)); then # anything but a timeout of curl
		answered_at=$SECONDS
	elif ((SECONDS - answered_at >= 10)); then
		echo 'Patroni does not answer, so it is killed and the primary is stopped'
		kill -KILL "$(<"$cluster/patroni.pid")" || true
	fi
}

# watch_member keeps the file health up to date: when the member was last healthy, and its present problem.
watch_member() {
	local role problem healthy_at=0 answered_at=$SECONDS pause=0.5
	export PGCONNECT_TIMEOUT=3

	while sleep "$pause"; do
		role=$(current_role)
		problem=$(find_problem "$role")

		if [[ $role == primary && $problem ]]; then end_hung_patroni; else answered_at=$SECONDS; fi

		if [[ ! $problem ]]; then
			if [[ -e $cluster/alone ]] && has_company; then rm "$cluster/alone"; fi
			share_settings "$host" || true

			# Once the cluster works, another member can create accounts without this one knowing.
			((healthy_at > 0)) || rm -f "$cluster/closed"
			healthy_at=$EPOCHSECONDS pause=3
		elif [[ $role == behind ]] && lacks_wal 2>/dev/null; then
			echo 'this standby is too far behind, so it copies the data of the primary again'
			request "https://$host:$api_port/reinitialize" --data '{}' --output /dev/null || true
		fi

		write_file "$cluster/health" <<<"$healthy_at ${problem:-Patroni does not answer}" || true
	done
}
