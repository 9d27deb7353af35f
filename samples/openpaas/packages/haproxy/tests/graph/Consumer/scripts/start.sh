#!/bin/bash
# A balancer has no data, so each step is the same.
source "${0%/*}/lib/base.sh"

balancer=http://$HAProxy_0_ip:$HAProxy_0_port
get() { curl --silent --show-error --fail --max-time 5 "$@"; }

# shares HOST COUNTS tells whether the backends answer 8 requests for a host name that often.
shares() {
	local got
	got=$(get --header "Host: $1" "$balancer/[1-8]" | cut -d ' ' -f 1 | sort | uniq -c | xargs)
	[[ $got == "$2" ]] || { echo "$1 is answered by '$got' instead of '$2'" >&2 && return 1; }
}

wait_for 30 shares other.example '6 heavy 2 light'
wait_for 30 shares shop.example '8 shop'
shares WWW.shop.example:8080 '8 shop'

got=$(get --header 'Host: shop.example:8080' -HX-Forwarded-{For,Proto,Host}:forged "$balancer/$token?a=%20")
[[ $got =~ ^"shop /$token?a=%20 shop.example:8080 http "[0-9.]+$ ]] || fail "the backend got: $got"

exec 3<>"/dev/tcp/$HAProxy_0_ip/$HAProxy_0_port"
printf 'POST / HTTP/1.1\r\nHost: shop.example\r\nContent-Length: 2\r\n\r\na' >&3
sleep 2
printf b >&3
read -r -t 5 got <&3
[[ $got == *' 200 '* ]] || fail "the backend has waited for a slow upload: $got"

got=$(get "http://$metrics_0_ip:$metrics_0_port$metrics_0_path")
grep -q '^haproxy_backend_http_requests_total{proxy="host:shop.example"} [1-9]' <<<"$got" ||
	fail 'the metrics count no request for shop.example'

# The last backend of a name gets requests although its check fails.
is_down() { grep -q '^haproxy_server_status{proxy="host:shop.example".*state="DOWN"} 1' <<<"$(get "$1")"; }
wait_for 30 is_down "http://$metrics_0_ip:$metrics_0_port$metrics_0_path"
shares shop.example '8 shop'
