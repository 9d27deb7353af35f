# shellcheck shell=bash
# shellcheck disable=SC2016,SC2154 # the variables are those of nginx, and of backends.sh
# Functions that let the requests of a lab wait for backends that restart.

# The routes whose last backend has just left, and the time until which their requests wait.
declare -A absent=()
wait_end=0

# find_absent_routes adds the routes of a lab that have lost their last backend within 45 s. It leaves out those whose
# instance is back with other paths, and the host names that have no backend left.
find_absent_routes() {
	local file=$ROBOCONF_CONFIG_DIR/routes.list host prefix end owner route known=()
	in_lab || return 0

	if [[ -s $ROBOCONF_CONFIG_DIR/hold.ports ]] && ((http_backend_size == 0)); then
		absent['_any /']=true
		wait_end=$((EPOCHSECONDS + 45))
	fi

	if [[ -f $file ]]; then mapfile -t known <"$file"; fi
	for route in "${!owners[@]}"; do echo "$route 0 ${owners[$route]}"; done >"$file"

	for route in "${known[@]}"; do
		read -r host prefix end owner <<<"$route"
		route="$host $prefix"
		if ((end == 0)); then end=$((EPOCHSECONDS + 45)); fi
		if [[ ${owners[$route]-} || " ${owners[*]} " == *" $owner "* ]] || ((end < EPOCHSECONDS)); then continue; fi
		if [[ ! ${hosts_seen[$host]-} && $host != :* ]]; then continue; fi

		hosts_seen["$host"]=true
		# shellcheck disable=SC2034 # backends.sh reads it
		servers["$route"]=
		absent[$route]=true
		wait_end=$((end > wait_end ? end : wait_end))
		echo "$route $end $owner" >>"$file"
	done
}

# print_entrance LOCATION prints where each request begins, before it goes to the given location.
print_entrance() {
	if [[ ! $hold_socket ]]; then
		echo "  location / { recursive_error_pages on; error_page 418 = $1; return 418; }"
		return
	fi

	# Each request of a lab first goes to the socket of the agent, which is missing, or is closed after a restart of the
	# backends.
	echo "  location / { proxy_pass http://unix:$hold_socket; proxy_pass_request_body off; error_log stderr alert;"
	echo "    recursive_error_pages on; error_page 502 504 = $1; }"
	if ((wait_end > 0)); then
		echo '  location = /.reloaded { internal; proxy_pass http://reloaded.invalid; proxy_pass_request_body off;'
		echo "    proxy_set_header Content-Length ''; proxy_next_upstream error http_403; proxy_next_upstream_tries 0;"
		echo '    proxy_next_upstream_timeout 0; }'
	fi
}

# print_absence ROUTE prints the directives for a route without backends. If the last one has just left, requests wait
# for the next workers, and are passed to those. After that time, they go where they would go without the route.
print_absence() {
	local host=${1% *} listen=$port action='return 503;'
	if in_lab; then action='return 503 "No web process answers. See why with: roboconf status, roboconf logs";'; fi
	if [[ ! ${absent[$1]-} || ! $hold_socket ]]; then
		echo "    $action"
		return
	fi

	case $1 in
	*' /') ;;
	*' pages') action='return 418;' && echo '    error_page 418 = @back_end;' ;;
	*) action='return 418;' && echo "    error_page 418 = $(default_location "$host");" ;;
	esac

	if [[ $host == :* ]]; then listen=${host#:}; fi
	echo "    if (\$waited) { $action } auth_request /.reloaded; proxy_pass http://127.0.0.1:$listen;"
}

# print_wait prints the server that tells waiting requests whether a reload has brought backends. nginx cannot sleep, so
# limit_req delays each refusal, and the question goes to the next of many equal servers. At wait_end, it lets them go.
print_wait() {
	local i action='return 204'
	if ((wait_end > 0)); then
		echo 'limit_req_zone $server_port zone=reloaded:32k rate=50r/s; map $msec $waited { volatile; default 1;'
		for ((i = EPOCHSECONDS; i <= wait_end; i++)); do echo "  ~^$i 0;"; done
		echo '} upstream reloaded.invalid {'
		for i in {0..2400}; do echo "  server 127.0.0.1:$port max_fails=0;"; done
		echo '}'
		action='if ($waited) { return 204; } limit_req zone=reloaded burst=4096; deny all'
	fi
	echo "server { listen $port; server_name reloaded.invalid; error_log stderr alert; location / { $action; } }"
}
