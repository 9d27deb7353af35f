#!/bin/bash
# Plays many visitors of the running guest book until Ctrl-C: bash load.sh http://localhost:8080 [VISITORS]
# Every 10 seconds it prints which machines served pages.
set -eu

url=${1:?say where the balancer is, for example http://localhost:8080}
visitors=${2:-500}
address=${url#http://}
address=${address%%/*}
port=${address##*:}
[ "$port" != "$address" ] || port=80

# connect keeps a connection open for each visitor. HAProxy ends those without a request after 30 s, so each one is
# replaced every 20 s. To keep the load steady, the visitors take turns, and an old connection ends in the next call.
connect() {
	local i fd
	for fd in "${replaced[@]}"; do exec {fd}>&-; done
	replaced=()

	for ((i = 0; i < visitors; i++)); do
		if [ -z "${open[i]:-}" ]; then
			due[i]=$((SECONDS + 1 + i % 20))
		elif ((SECONDS >= due[i])); then
			due[i]=$((due[i] + 20))
			replaced+=("${open[i]}")
		else
			continue
		fi

		exec {fd}<>"/dev/tcp/${address%:*}/$port"
		open[i]=$fd
	done
}

trap exit INT TERM
open=() due=() replaced=()
failed=0
echo "$visitors visitors are connected to $url; Ctrl-C ends them"
while true; do
	declare -A served=()
	for ((until = SECONDS + 10; SECONDS < until; )); do
		connect
		if page=$(curl --silent --show-error --fail --max-time 30 "$url"); then
			machine=$(sed -n 's|.*<p>Served by /\([^/<]*\).*|\1|p' <<<"$page")
			served[$machine]=$((${served[$machine]:-0} + 1))
		else
			failed=$((failed + 1))
		fi
		sleep 0.1
	done
	printf '%s ' "$(date +%T)"
	for machine in $(printf '%s\n' "${!served[@]}" | sort); do printf ' %s: %s pages,' "$machine" "${served[$machine]}"; done
	printf ' failed: %s\n' "$failed"
done
