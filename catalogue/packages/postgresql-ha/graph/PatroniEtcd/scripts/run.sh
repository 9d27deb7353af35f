#!/bin/bash
# Becomes the etcd of this member, after it has founded or joined a cluster if necessary.
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/cluster.sh"
source "${0%/*}/lib/membership.sh"

peer_url=https://$host:$peer_port
peer_address=$(listen_address "${ROBOCONF_LISTEN_peer_port-}")
client_address=$(listen_address "${ROBOCONF_LISTEN_client_port-}")
initial=(--initial-cluster="$member=$peer_url" --initial-cluster-state=existing)

# etcd_at HOST ARGUMENT... runs etcdctl.
etcd_at() {
	env -i ETCDCTL_API=3 etcdctl --cacert="$cluster/ca.pem" --cert="$cluster/member.pem" --key="$cluster/member.pem" \
		--dial-timeout=2s --command-timeout=3s --endpoints="https://$1:$client_port" "${@:2}"
}

# report TEXT says what this member waits for, in the output and in the status.
report() {
	[[ $1 != "$(<"$cluster/etcd-status")" ]] || return 0
	echo "$1"
	write_file "$cluster/etcd-status" <<<"$1"
}

own_state() {
	local id=
	if has_etcd_data && [[ -s $cluster/id ]]; then id=$(<"$cluster/id"); fi

	if has_data && [[ -e $cluster/take-over ]]; then
		echo standalone:
	elif has_data && ! belongs_to_cluster; then
		echo "standalone:$id"
	elif has_etcd_data; then
		echo "closed:$id"
	elif has_data; then
		echo orphan
	else
		echo "empty:$(<"$cluster/newest-backup")"
	fi
}

# state_of HOST prints the state of a member. A running etcd names its cluster in the answer to GET /members.
state_of() {
	local answer
	answer=$(request "https://$1:$peer_port/members" --output /dev/null \
		--write-out '%header{x-member-state}/%header{x-etcd-cluster-id}') || true

	case $answer in
	/?*) echo "running:${answer#/}" ;;
	?*/) echo "${answer%/}" ;;
	*) echo silent ;;
	esac
}

# serve_state tells the other members the state of this one, at the port that etcd gets later.
serve_state() {
	exec env -i /usr/bin/python3 - "$peer_address" "$peer_port" "$cluster" <<-'END'
		import http.server, pathlib, socket, ssl, sys

		address, port, cluster = sys.argv[1], int(sys.argv[2]), pathlib.Path(sys.argv[3])
		tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=cluster / "ca.pem")
		tls.load_cert_chain(cluster / "member.pem")
		tls.verify_mode = ssl.CERT_REQUIRED

		class Handler(http.server.BaseHTTPRequestHandler):
		    timeout = 5

		    def do_GET(self):
		        self.send_response_only(503)
		        self.send_header("X-Member-State", (cluster / "state").read_text().strip())
		        self.end_headers()

		    def log_message(self, *_):
		        pass

		class Server(http.server.ThreadingHTTPServer):
		    address_family = socket.AF_INET6 if ":" in address else socket.AF_INET

		    def handle_error(self, *_):
		        pass

		server = Server((address, port), Handler)
		server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
		server.serve_forever()
	END
}

# healthy_host prints another member whose etcd has a quorum.
healthy_host() {
	local other
	for other in $(other_hosts); do
		if request "https://$other:$client_port/health" --fail --output /dev/null; then
			echo "$other"
			return
		fi
	done
	return 1
}

# join adds this member to the running cluster. It begins as a learner, which does not count for the quorum.
join() {
	local other list id url is_learner added
	other=$(healthy_host) || return
	list=$(etcd_at "$other" member list) || return

	# Its own entry belongs to data that are gone. That of a member which has left the model would prevent the addition.
	while IFS=, read -r id _ _ url _ is_learner; do
		url=${url# }
		if [[ $url == "$peer_url" ]] || has_left "$url"; then
			etcd_at "$other" member remove "$id" || return
		elif [[ $is_learner == ' true' ]]; then
			return 1 # etcd takes one learner at a time
		fi
	done <<<"$list"

	added=$(etcd_at "$other" member add "$member" --learner --peer-urls="$peer_url") || return
	initial[0]=--initial-cluster=$(sed -n 's/^ETCD_INITIAL_CLUSTER="\(.*\)"$/\1/p' <<<"$added")
}

# has_left URL succeeds if all members are deployed, and none of them has that peer URL.
has_left() {
	local other=${1#https://}
	(($(wc -l <"$cluster/members") >= members)) && ! grep -qxF "${other%:*}" "$cluster/members"
}

found() {
	echo "founding the cluster"
	forget_cluster
	has_data || touch "$cluster/founder"
	initial[1]=--initial-cluster-state=new
	initial+=(--initial-cluster-token="$(</proc/sys/kernel/random/uuid)")
}

forget_cluster() {
	rm -rf "$cluster/id" "$cluster/founder" "$cluster/etcd.old"
	[[ ! -d $cluster/etcd ]] || mv "$cluster/etcd" "$cluster/etcd.old"
	rm -rf "$cluster/etcd.old"
}

# retire sets the data of an earlier cluster aside, so that this member copies those of the present one.
retire() {
	local kept
	kept=$folder/data.replaced-$(date -u +%FT%H%M%S)
	if has_data; then
		echo "another cluster has replaced that of this member; its former data stay in $kept"
		mv "$folder/data" "$kept"
	fi
	forget_cluster
	rm -f "$cluster/closed"
}

# find_cluster returns when etcd can start.
find_cluster() {
	local states other decision
	while :; do
		own_state | write_file "$cluster/state"
		states=("$member=$(<"$cluster/state")")
		for other in $(other_hosts); do states+=("${other%%.*}=$(state_of "$other")"); done

		decision=$(decide "$members" "${states[@]}")
		case $decision in
		resume) return ;;
		found)
			found
			return
			;;
		retire) retire ;;
		join)
			forget_cluster
			if join 2>/dev/null; then return; fi
			report 'waiting to join etcd, which needs a quorum and all its other members for that'
			;;
		*) report "waiting: ${decision#wait }" ;;
		esac
		sleep 1
	done
}

# was_removed succeeds if the running cluster has given the place of this member to another one.
was_removed() {
	local other list
	other=$(healthy_host) || return
	list=$(etcd_at "$other" member list) || return
	[[ $list != *" $peer_url,"* ]]
}

# complete_start records the cluster, and gives this member its vote once it has caught up.
complete_start() {
	local state other id is_learner
	until state=$(state_of "$host") && [[ $state == running:* ]]; do sleep 0.3; done
	write_file "$cluster/id" <<<"${state#running:}"
	rm -f "$cluster/take-over"
	write_file "$cluster/etcd-status" <<<'etcd has no quorum'

	while :; do
		IFS=', ' read -r _ id _ _ _ _ is_learner _ < <(etcd_at "$host" endpoint status 2>/dev/null) || true
		[[ $is_learner != false ]] || break

		if [[ $is_learner ]] && other=$(healthy_host); then etcd_at "$other" member promote "$id" &>/dev/null || true; fi
		sleep 0.5
	done
	touch "$cluster/voting"
}

if has_etcd_data && was_removed 2>/dev/null; then forget_cluster; fi

if ! is_established; then
	own_state >"$cluster/state"
	serve_state &
	find_cluster
	kill $!
	wait $! || true
fi

complete_start &

# A member's address is not in its certificate, because addresses change.
exec env -i etcd --name="$member" --data-dir="$cluster/etcd" "${initial[@]}" \
	--listen-peer-urls="https://$(host_port "$peer_address" "$peer_port")" --initial-advertise-peer-urls="$peer_url" \
	--listen-client-urls="https://$(host_port "$client_address" "$client_port")" \
	--advertise-client-urls="https://$host:$client_port" \
	--client-cert-auth --trusted-ca-file="$cluster/ca.pem" \
	--cert-file="$cluster/member.pem" --key-file="$cluster/member.pem" \
	--peer-client-cert-auth --peer-trusted-ca-file="$cluster/ca.pem" \
	--peer-cert-file="$cluster/member.pem" --peer-key-file="$cluster/member.pem" \
	--experimental-peer-skip-client-san-verification \
	--pre-vote --auto-compaction-retention=1h --snapshot-count=5000 --logger=zap --log-level=error
