# shellcheck shell=bash
# Writes backends.conf from the imports of http-backend.
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/http.sh"

require request_timeout '[0-9]+(ms|s|m|h)' 'a time such as 60s'
require keep_alive '[0-9]+(ms|s|m|h)' 'a time such as 60s, or 0s'
require max_body_size '[0-9]+[kmg]?' 'a size such as 100m'

# add_backend PATH ADDRESS WEIGHT HEALTH HOST... adds an instance to the servers of its hosts. nginx has no weight 0.
add_backend() {
	local host line=
	if (($3 > 0)); then line="  server $2 weight=$3 max_fails=2 fail_timeout=2s;"$'\n'; fi
	for host in "${@:5}"; do servers[${host/\*/_any}]+=$line; done
}

# print_host HOST prints the virtual server of a host name, and its backends.
print_host() {
	local listen=$port action='return 503' location='location /'
	if [[ $1 == _any ]]; then listen+=' default_server'; fi
	if [[ ${servers[$1]} ]]; then
		# With a zone, all workers share the turns and the failures.
		printf 'upstream host_%s {\n  zone backends 1m;\n%s}\n' "$1" "${servers[$1]}"
		action="proxy_pass http://host_$1"
	fi
	if [[ ${servers[$1]} && $hold_socket ]]; then
		# Each request of a lab first goes to the socket of the agent, which is missing, or is closed after a restart of the
		# backends. A named location keeps the method and the body (ngx_http_core_module, error_page).
		location="location / { proxy_pass http://unix:$hold_socket; proxy_pass_request_body off; error_log stderr alert;"
		location+=$' recursive_error_pages on; error_page 502 504 = @backends; }\n  location @backends'
	fi
	printf 'server {\n  listen %s;\n  server_name %s;\n  include server.conf;\n  %s { %s; }\n}\n' \
		"$listen" "$1" "$location" "$action"
}

declare -A servers=([_any]='')
each_backend add_backend
offer_hold
for name in "${!servers[@]}"; do print_host "$name"; done >"$ROBOCONF_CONFIG_DIR/backends.new"
mv "$ROBOCONF_CONFIG_DIR"/backends.{new,conf}
