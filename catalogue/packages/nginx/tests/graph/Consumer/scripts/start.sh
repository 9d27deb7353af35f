#!/bin/bash
# A balancer has no data, so each step is the same.
source "${0%/*}/lib/base.sh"

balancer=http://$Nginx_0_ip:$Nginx_0_port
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

# answers EXPECTED PATH [OPTION...] fails unless the answer of app.example matches a pattern.
answers() {
	local got
	got=$(curl --silent --max-time 5 --path-as-is --header 'Host: app.example:81' "${@:3}" "$balancer$2")
	# shellcheck disable=SC2053 # it is a pattern
	[[ $got == $1 ]] || { echo "$2 ${*:3} is answered with '$got' instead of '$1'" >&2 && return 1; }
}
page=(--header 'Accept: text/html,*/*')
socket=(--header 'Upgrade: websocket' --header 'Connection: upgrade')

wait_for 30 answers 'front / *' /
wait_for 30 answers 'api /api/a *' /api/a "${page[@]}"
wait_for 30 answers 'chat /a%2Fb%20c?d=%26 *' '/_chat/a%2Fb%20c?d=%26'
answers 'chat /?a *' '/_chat?a'
answers 'api /v1/a *' /old/a
answers 'front /api/auth/a *' /api/auth/a
answers 'front /api-keys *' /api-keys "${page[@]}"

# The requests that no path claims go by their kind.
answers 'front /notes/1 *' /notes/1 "${page[@]}"
answers 'api /notes/1 *' /notes/1
answers 'api /missing *' /missing
answers 'api / *' / --header 'Sec-Fetch-Dest: empty'
answers 'api /notes * a=b' /notes --data a=b
answers 'api /notes * a=b' /notes --data a=b "${page[@]}"
answers 'front /notes * a=b' /notes --data a=b --header 'Next-Action: 1'
answers 'api /live *' /live "${socket[@]}"
answers 'front / *' / "${socket[@]}" --header 'Sec-WebSocket-Protocol: vite-hmr'
answers 'front /logo.png *' /logo.png
answers 'api /uploads/a.png *' /uploads/a.png
answers 'api /uploads/missing.png *' /uploads/missing.png
answers 'api /uploads/a.pdf *' /uploads/a.pdf "${page[@]}"
answers 'front /users/missing.person *' /users/missing.person "${page[@]}"

answers 'get("http://app.example:81/a", "ws://app.example:81", "http://app.example:81/_chat/b")' /app.js
answers 'api * http://localhost:5173' /notes --header 'Origin: http://app.example:81'
answers 'api * http://other.example' /notes --header 'Origin: http://other.example'
answers 'api * http://app.example:81' /api/form --header 'Origin: http://app.example:81' "${page[@]}"
balancer=http://$Nginx_0_ip:5000 answers 'api /notes *' /notes "${page[@]}"
