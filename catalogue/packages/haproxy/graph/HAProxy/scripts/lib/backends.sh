# shellcheck shell=bash
# Writes backends.cfg from the imports of http-backend, and sets config to the options that name both files.
# shellcheck source=../../../../../base/graph/shell-functions/scripts/lib/base.sh
source "${0%/*}/lib/base.sh"

require request_timeout '[0-9]+(ms|s|m|h)' 'a time such as 60s'
[[ $port != "$metrics_port" ]] || fail "port sets both ports of $ROBOCONF_INSTANCE_PATH: write HAProxy.port instead"

# add_backend INDEX prints the check of an imported instance, and adds it to the servers of its host names.
# It has a section for its check, because each instance has its own health.
add_backend() {
	local path address health weight hosts name host good='[23]..'
	path=$(imported http-backend "$1" name)
	address=$(imported http-backend "$1" ip):$(imported http-backend "$1" port)
	health=$(imported http-backend "$1" health)
	weight=$(imported http-backend "$1" weight)
	read -ra hosts <<<"$(imported http-backend "$1" host | tr 'A-Z,' 'a-z ')"
	if ! [[ $address =~ ^[A-Za-z0-9.:-]+:[0-9]+$ && $health =~ ^/[A-Za-z0-9/._~?=\&%:+,@-]*$ &&
		$weight =~ ^(0|[1-9][0-9]?|100)$ && "${hosts[*]} " =~ ^((\*|[a-z0-9][a-z0-9._-]*)?\ )+$ ]]; then
		echo "$path gets no requests: it needs a port, host names, a health such as /health, and a weight up to 100" >&2
		return
	fi
	name=${path#/}
	name=${name//[^A-Za-z0-9_.-]/_}:$1
	host=${hosts[0]:-*}
	if [[ $health == / ]]; then good='[234]..'; fi # many applications have no page there
	cat <<-END
		backend check:$name
		  option httpchk
		  http-check send meth GET uri '$health' ver HTTP/1.1 hdr Host ${host/\*/localhost}
		  http-check expect rstatus $good
		  # Reads the body too. Otherwise HAProxy resets the connection, which servers log as an error.
		  http-check expect ! string roboconf-matches-no-page
		  server $name $address check inter 2s fall 2 rise 1
	END
	for host in "${hosts[@]:-*}"; do
		if [[ $host == '*' ]]; then host=_any; else host=host:$host; fi
		[[ ${servers[$host]-} == *" $name "* ]] ||
			servers[$host]+="  server $name $address weight $weight track check:$name/$name"$'\n'
	done
}

declare -A servers=([_any]='')
{
	for ((i = 0; i < http_backend_size; i++)); do add_backend "$i"; done
	for backend in "${!servers[@]}"; do printf 'backend %s\n%s' "$backend" "${servers[$backend]}"; done
} >"$ROBOCONF_CONFIG_DIR/backends.new"
mv "$ROBOCONF_CONFIG_DIR"/backends.{new,cfg}

# shellcheck disable=SC2034 # for the script that reads this file
config=(-f "$ROBOCONF_CONFIG_DIR/haproxy.cfg" -f "$ROBOCONF_CONFIG_DIR/backends.cfg")
