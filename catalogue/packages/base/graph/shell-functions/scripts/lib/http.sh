# shellcheck shell=bash
# Functions for both sides of the facet http-backend. They need base.sh.

# check_health asks the instance for its path health as a balancer does, and fails unless the answer is good.
check_health() {
	local name status
	require health '/[[:graph:]]*' 'a path without blanks, such as /health'
	read -r name _ <<<"${host//[,*]/ }" # applications such as Django refuse names that are not theirs
	{ exec 3<>"/dev/tcp/$ip/$port"; } 2>/dev/null || fail "nothing listens on $ip:$port; listen on 0.0.0.0 and \$PORT"
	printf 'GET %s HTTP/1.0\r\nHost: %s\r\n\r\n' "$health" "${name:-localhost}" >&3
	read -r _ status _ <&3 || fail "GET $health: no answer"
	timeout 1 cat <&3 >/dev/null || true # a server logs an error if its client leaves early

	# Many applications have no page at /, so any answer but an error of the server counts there.
	[[ $status == [23]* || $health == / && $status == 4* ]] || fail "GET $health: status $status"
}

# each_backend FUNCTION calls FUNCTION PATH ADDRESS WEIGHT HEALTH HOST... for each import of http-backend. A host is a
# name in lower case, or * for any. It names and skips an import whose values could break a configuration.
each_backend() {
	local i path ip port weight health hosts name='[a-z0-9][a-z0-9_-]{0,62}'
	for ((i = 0; i < http_backend_size; i++)); do
		path=$(imported http-backend $i name)
		ip=$(imported http-backend $i ip)
		port=$(imported http-backend $i port)
		weight=$(imported http-backend $i weight)
		health=$(imported http-backend $i health)
		mapfile -t hosts < <(imported http-backend $i host | tr 'A-Z, \t' 'a-z\n' | awk 'NF && !seen[$0]++')
		if [[ $ip =~ ^[A-Za-z0-9.:-]+$ && $port =~ ^[1-9][0-9]{0,4}$ && $port -le 65535 &&
			$weight =~ ^(0|[1-9][0-9]?|100)$ && $health =~ ^/[A-Za-z0-9/._~?=\&%:+,@-]*$ &&
			"${hosts[*]:-*} " =~ ^((\*|$name(\.$name){0,6})\ )+$ ]]; then
			if [[ $ip == *:* ]]; then ip=[$ip]; fi
			"$1" "$path" "$ip:$port" "$weight" "$health" "${hosts[@]:-*}"
		else
			echo "$path gets no requests: it needs a port, host names, a health such as /health, and a weight up to 100" >&2
		fi
	done
}
