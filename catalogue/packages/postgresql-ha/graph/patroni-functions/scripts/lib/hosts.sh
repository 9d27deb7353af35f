# shellcheck shell=bash
# Keeps the names of the members in /etc/hosts. It needs cluster.sh.

# edit_hosts PATTERN [LINE...] replaces the lines of members whose name matches. In a container the file is a mount, so
# it is overwritten in place, and cut only afterwards, because other programs read it meanwhile.
edit_hosts() {
	local LC_ALL=C text
	text=$(
		grep -vE "[[:blank:]]($1)\\.patroni\\.internal\$" /etc/hosts || true
		printf '%s\n' "${@:2}"
	)
	[[ $text != "$(</etc/hosts)" ]] || return 0
	[[ -w /etc/hosts ]] || fail 'the agent must run as root, because it writes the names of the members into /etc/hosts'

	printf '%s\n' "$text" 1<>/etc/hosts
	truncate --size=$((${#text} + 1)) /etc/hosts
}

# announce_members records the imported members. The name of one that has left stays, because etcd may still use it.
announce_members() {
	local index path name address names=("$member")
	local lines=("${ROBOCONF_LISTEN_client_port:-127.0.0.1} $host")

	for ((index = 0; index < PatroniPeer_size; index++)); do
		path=$(imported PatroniPeer "$index" name)
		name=$(name_of "${path%/*}")
		[[ " ${names[*]} " != *" $name "* ]] ||
			fail "two members have the name $name: each needs a machine of its own, whose name differs in letters or digits"

		address=$(resolve "$(imported PatroniPeer "$index" ip)")
		names+=("$name")
		lines+=("$address $(host_of "$name")")
	done

	edit_hosts "$(IFS='|' && echo "${names[*]}")" "${lines[@]}"
	for name in "${names[@]}"; do
		host_of "$name"
		echo
	done | write_file "$cluster/members"
	chmod 644 "$cluster/members"
}

# resolve HOST prints an IP address for a name or an address.
resolve() {
	local found
	if [[ $1 == *:* || $1 =~ ^[0-9.]+$ ]]; then
		printf '%s' "$1"
		return
	fi

	found=$(getent ahosts "$1") || fail "the address of the member $1 cannot be resolved"
	printf '%s' "${found%% *}"
}
