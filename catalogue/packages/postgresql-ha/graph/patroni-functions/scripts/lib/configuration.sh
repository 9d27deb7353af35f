# shellcheck shell=bash
# The configuration of Patroni, as its manual describes it in "YAML Configuration Settings" and "Dynamic Configuration
# Settings". It needs primary.sh.

# synchronous_mode prints Patroni's name for the kind of replication. With quorum, which needs Patroni 4, a commit waits
# for whichever standby is faster, so the loss of one delays nothing.
synchronous_mode() {
	if [[ $replication == asynchronous ]]; then
		echo false
	elif compgen -G '/usr/lib/python3/dist-packages/patroni/quorum.py' >/dev/null; then
		echo '"quorum"'
	else
		echo true
	fi
}

# shared_settings prints the settings that the members share in etcd, as JSON. The first member accepts writes alone until
# a standby has copied its data, which may take long.
shared_settings() {
	local strict=true
	if [[ $replication == asynchronous || -e $cluster/alone ]]; then strict=false; fi

	printf '{"ttl": 20, "loop_wait": 2, "retry_timeout": 8, "failsafe_mode": true, '
	printf '"primary_start_timeout": 30, "primary_stop_timeout": 30, "check_timeline": true, '
	printf '"synchronous_mode": %s, "synchronous_mode_strict": %s, ' "$(synchronous_mode)" "$strict"
	printf '"postgresql": {"use_pg_rewind": true, "parameters": {"max_connections": %d}}}\n' "$((10#$connections))"
}

# share_settings HOST... stores the shared settings through the first of the members that accepts them. A member does
# that once for each change of its own settings, so its restart does not undo what another one has stored since.
share_settings() {
	local settings other
	settings=$(shared_settings)
	[[ $settings != "$(cat "$cluster/shared-settings" 2>/dev/null)" ]] || return 0

	for other; do
		if request "https://$other:$api_port/config" --fail --request PATCH --data "$settings" --output /dev/null; then
			write_file "$cluster/shared-settings" <<<"$settings"
			return
		fi
	done
	return 1
}

# print_configuration prints patroni.yml. Without the section bootstrap, a member never creates an empty database.
print_configuration() {
	local etcd_hosts api_address address tls
	etcd_hosts=$(sed "s/\$/:$(imported PatroniPeer 0 client_port)/" "$cluster/members" | paste -sd ,)
	api_address=$(listen_address "${ROBOCONF_LISTEN_api_port-}")
	address=$(listen_address "${ROBOCONF_LISTEN_port-}")
	tls="sslmode: verify-full, sslrootcert: $cluster/ca.pem, sslcert: $cluster/member.pem, sslkey: $cluster/member.pem"

	if has_data; then echo "bootstrap: {dcs: $(shared_settings)}"; fi

	cat <<-END
		scope: postgresql
		name: "$member"
		log: {level: WARNING, format: "%(levelname)s: %(message)s", traceback_level: DEBUG}
		watchdog: {mode: "off"}
		etcd3:
		  hosts: $etcd_hosts
		  protocol: https
		  cacert: $cluster/ca.pem
		  cert: $cluster/member.pem
		restapi:
		  listen: "$(host_port "$api_address" "$api_port")"
		  connect_address: $host:$api_port
		  cafile: $cluster/ca.pem
		  certfile: $cluster/member.pem
		  verify_client: optional
		  request_queue_size: 64
		ctl: {cacert: $cluster/ca.pem, certfile: $cluster/member.pem}
		postgresql:
		  listen: "$(host_port "$address" "$port")"
		  connect_address: $host:$port
		  data_dir: $PGDATA
		  config_dir: $cluster/postgresql
		  bin_dir: /usr/lib/postgresql/$version/bin
		  pgpass: $cluster/pgpass
		  use_unix_socket: true
		  use_unix_socket_repl: true
		  remove_data_directory_on_rewind_failure: true
		  remove_data_directory_on_diverged_timelines: true
		  basebackup: {checkpoint: fast}
		  authentication:
		    superuser: {username: postgres, $tls}
		    replication: {username: postgres, $tls}
		  pg_hba:
		    - local all all trust
		    - local replication all trust
		    - host all +roboconf:accounts all scram-sha-256
		    - hostssl all all all trust clientcert=verify-ca
		    - hostssl replication postgres all trust clientcert=verify-ca
		  parameters:
		    unix_socket_directories: $folder
		    unix_socket_permissions: "0700"
		    ssl: "on"
		    ssl_ca_file: $cluster/ca.pem
		    ssl_cert_file: $cluster/member.pem
		    ssl_key_file: $cluster/member.pem
		    shared_buffers: $memory
		    shared_preload_libraries: "$preload"
		    dynamic_shared_memory_type: sysv
		    timezone: UTC
		    log_timezone: UTC
		    log_checkpoints: "off"
		    default_text_search_config: pg_catalog.english
		    wal_retrieve_retry_interval: 500ms
		    wal_receiver_timeout: 15s
		    wal_sender_timeout: 15s
	END
}
