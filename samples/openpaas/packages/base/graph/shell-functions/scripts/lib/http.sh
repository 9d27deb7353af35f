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
# FUNCTION can read other variables of the import with backend_words.
# A lab also has backends that fail their check. They are skipped while a good one has the same hosts and paths.
each_backend() {
	local i key variable path ip port weight health host paths pages failing word words hosts good=
	local name='[a-z0-9][a-z0-9_-]{0,62}'
	for ((i = 0; i < http_backend_size; i++)); do
		failing=http_backend_${i}_failing host=http_backend_${i}_host
		paths=http_backend_${i}_paths pages=http_backend_${i}_pages
		[[ ${!failing-} ]] || good+="<${!host-}|${!paths-}|${!pages-}>"
	done
	for ((i = 0; i < http_backend_size; i++)); do
		# No process is started here, because each change of a backend reads all of them.
		variable=http_backend_${i}_name
		path=${!variable-}
		for key in ip port weight health host paths pages failing; do
			variable=http_backend_${i}_$key
			printf -v $key %s "${!variable-}"
		done
		if [[ $failing && $good == *"<$host|$paths|$pages>"* ]]; then continue; fi
		read -rd '' -a words <<<"${host//,/ }" || true # at the end of the input
		hosts=()
		for word in "${words[@],,}"; do
			[[ " ${hosts[*]} " == *" $word "* ]] || hosts+=("$word")
		done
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

# backend_words ARRAY NAME PATTERN EXAMPLE sets an array to the words of a variable of the backend that each_backend is
# visiting. If a word does not match the pattern, it names the backend and returns 1.
backend_words() {
	local variable=http_backend_${i}_$2 word
	local -n result=$1
	variable=${!variable-}
	read -rd '' -a result <<<"${variable//,/ }" || true # at the end of the input
	for word in "${result[@]}"; do
		[[ $word =~ ^($3)$ ]] && continue
		echo "$path gets no requests: its $2 must look like $4" >&2
		return 1
	done
}

# backend_paths ARRAY is backend_words for the variable paths. Each word is PREFIX, PREFIX=REPLACEMENT or none.
backend_paths() {
	local prefix='(/[A-Za-z0-9_.~@+-]+)+/?'
	backend_words "$1" paths "none|/|$prefix(=(/|$prefix))?" '/api or /api=/'
}

# print_proxies prints the proxies whose X-Forwarded headers a balancer keeps, one on each line: those of its variable
# trusted_proxies, and those of its machine.
print_proxies() {
	local all="${trusted_proxies-},${ROBOCONF_TRUSTED_PROXIES-}" word words byte='(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])'
	local v4="($byte\\.){3}$byte(/(3[0-2]|[12]?[0-9]))?"
	local v6='([0-9a-f]{0,4}:){2,7}[0-9a-f]{0,4}(/(12[0-8]|(1[01]|[1-9])?[0-9]))?'
	read -rd '' -a words <<<"${all//,/ }" || true # at the end of the input
	for word in "${words[@],,}"; do
		[[ $word =~ ^($v4|$v6)$ ]] || fail "the trusted proxy $word of $ROBOCONF_INSTANCE_PATH must be an IP address" \
			'or a range such as 10.0.0.0/8: correct trusted_proxies'
		echo "$word"
	done
}

# in_lab tells whether the machine belongs to a lab.
in_lab() { [[ ${ROBOCONF_LAB-} == true ]]; }

# offer_hold tells the agent of a lab that this balancer can hold requests. It sets hold_socket to the socket that each
# request has to wait at; that is empty in an environment, and if the path is too long for a socket.
# shellcheck disable=SC2034 # for the script that reads this file
offer_hold() {
	local i port
	hold_socket=
	in_lab && [[ $ROBOCONF_CONFIG_DIR =~ ^[A-Za-z0-9/._%+-]{1,85}$ ]] || return 0
	hold_socket=$ROBOCONF_CONFIG_DIR/hold.sock
	for ((i = 0; i < http_backend_size; i++)); do
		port=http_backend_${i}_port
		echo "${!port-}"
	done >"$ROBOCONF_CONFIG_DIR/hold.ports"
}
