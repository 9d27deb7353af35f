# shellcheck shell=bash
# Writes backends.cfg from the imports of http-backend, and sets config to the options that name both files.
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/http.sh"

require request_timeout '[0-9]+(ms|s|m|h)' 'a time such as 60s'
require buffer_size '[1-9][0-9]{4,7}' 'a number of bytes such as 65536'
[[ $port != "$metrics_port" ]] || fail "port sets both ports of $ROBOCONF_INSTANCE_PATH: write HAProxy.port instead"

# print_check NAME ADDRESS HEALTH HOST prints a section for the check of an instance, because each has its own health.
print_check() {
	local good='[23]..'
	if [[ $3 == / ]]; then good='[234]..'; fi # many applications have no page there
	cat <<-END
		backend check:$1
		  option httpchk
		  http-check send meth GET uri '$3' ver HTTP/1.1 hdr Host ${4/\*/localhost}
		  http-check expect rstatus $good
		  # Reads the body too. Otherwise HAProxy resets the connection, which servers log as an error.
		  http-check expect ! string roboconf-matches-no-page
		  server $1 $2 check inter 2s fall 2 rise 1
	END
}

# add_backend PATH ADDRESS WEIGHT HEALTH HOST... adds an instance to the servers of its hosts. Checks only choose among
# instances: if all fail, they get the requests as backups, since they may be slow, or have recovered since.
add_backend() {
	local name=${1#/} host lines
	name=${name//[^A-Za-z0-9_.-]/_}:$((count++))
	lines="  server $name $2 weight $3"
	if ((http_backend_size > 1)); then
		print_check "$name" "$2" "$4" "$5"
		lines+=" track check:$name/$name"$'\n'"  server $name:backup $2 weight $3 backup"
	fi
	for host in "${@:5}"; do
		if [[ $host == '*' ]]; then host=_any; else host=host:$host; fi
		servers[$host]+=$lines$'\n'
	done
}

count=0
declare -A servers=([_any]='')
{
	each_backend add_backend
	for backend in "${!servers[@]}"; do printf 'backend %s\n%s' "$backend" "${servers[$backend]}"; done
} >"$ROBOCONF_CONFIG_DIR/backends.new"
mv "$ROBOCONF_CONFIG_DIR"/backends.{new,cfg}

# shellcheck disable=SC2034 # for the script that reads this file
config=(-f "$ROBOCONF_CONFIG_DIR/haproxy.cfg" -f "$ROBOCONF_CONFIG_DIR/backends.cfg")
