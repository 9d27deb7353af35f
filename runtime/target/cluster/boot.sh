#!/bin/bash
# Process 1 of a machine: fetches the agent from the manager, restarts it when it ends, and passes SIGTERM on.
host=$1 port=$2 agents=$3 settings=$4
program=${5:-/usr/local/bin/roboconf-agent}
over='' child='' digest='' said=''
trap 'over=1; test -z "$child" || kill -TERM $child' TERM INT

# run waits for a command, also through signals. After SIGTERM it ends the machine.
run() {
	test -z "$over" || exit 0
	"$@" &
	child=$!
	test -z "$over" || kill -TERM $child
	while wait $child; status=$?; kill -0 $child 2>/dev/null; do :; done
	child=''
	test -z "$over" || exit 0
}

for one in $agents; do
	test "${one%=*}" != "$HOSTTYPE" || digest=${one#*=}
done
# The digest comes from the engine, so the download needs no TLS. Images may have no curl.
# shellcheck disable=SC2016
fetch='exec 3<>"/dev/tcp/$1/$2" && printf "GET /agents/%s HTTP/1.0\r\n\r\n" "$3" >&3 &&
	while read -r -t 10 line <&3 || exit; test ${#line} -gt 1; do :; done && cat <&3 >"$4"'
test -d "${program%/*}" || mkdir -p "${program%/*}"
while :; do
	problem="the manager has no agent for the processor $HOSTTYPE"
	if test -n "$digest"; then
		run timeout 60 bash -c "$fetch" fetch "$host" "$port" "$digest" "$program" 2>/dev/null
		test -f "$program" && sha256sum --status -c <<<"$digest  $program" && chmod 755 "$program" && break
		problem="cannot fetch the agent from the manager at $host:$port; trying again"
	fi
	test -n "$said" || echo "roboconf: $problem" >&2
	said=1
	run sleep 1
done

variables=("ROBOCONF_AGENT_PARAMETERS=file://$settings")
# In a swarm, the route to the manager leaves by a bridge whose addresses repeat on each node.
while read -r address names; do
	if [[ " ${names//$'\t'/ } " == *" $HOSTNAME "* && $address != 127.* ]]; then
		variables+=("ROBOCONF_AGENT_IP_ADDRESS_OF_THE_AGENT=$address")
		break
	fi
done </etc/hosts
while read -r mark encoded; do
	if test "$mark" = '#env'; then
		IFS='' read -r -d '' variable < <(base64 -d <<<"$encoded")
		variables+=("$variable")
	fi
done <"$settings"

while :; do
	run env -- "${variables[@]}" "$program"
	test "$status" != 3 || exit 3 # it was replaced; if the engine still wants this copy, it starts an empty one
	run sleep 1
done
