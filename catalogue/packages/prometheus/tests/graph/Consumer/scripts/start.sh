#!/bin/bash
# The token is the label of a series. The exporter forgets it after write, so read finds only what Prometheus has stored.
source "${0%/*}/lib/base.sh"

request() { curl --silent --show-error --fail --max-time 5 "$@"; }
expose() { request --request PUT --data-binary "$1" "http://$Exporter_0_ip:$Exporter_0_port$Exporter_0_path" >/dev/null; }

stored() {
	local got query="last_over_time(test_token{token='$token',instance='$Exporter_0_name'}[1d])"
	got=$(request --data-urlencode "query=$query" "$Prometheus_0_url/api/v1/query")
	[[ $got == *'"42"'* ]] || { echo "$query gives $got" >&2 && return 1; }
}

if [[ $step == write ]]; then
	expose "test_token{token=\"$token\"} 42"$'\n'
	wait_for 60 stored
	expose $'\n'
fi
stored
