# shellcheck shell=bash
# shellcheck disable=SC2016 # the variables in single quotes are those of nginx
# Writes backends.conf from the imports of http-backend.
#
# A route is a host name with a path, with "pages" for its front end, or ":PORT" with "/" for a direct port. Each route
# has its own upstream, so two versions of a service may have different paths during an update.
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/http.sh"
source "${0%/*}/lib/front_end.sh"
source "${0%/*}/lib/waiting.sh"

require request_timeout '[0-9]+(ms|s|m|h)' 'a time such as 60s'
require keep_alive '[0-9]+(ms|s|m|h)' 'a time such as 60s, or 0s'
require max_body_size '[0-9]+[kmg]?' 'a size such as 100m'

# These arrays have routes as keys. owners has the name of an instance that serves the route.
declare -A servers=(['_any /']='') owners=() replacements=() allowed_origins=() numbers=()
# These arrays have host names as keys.
declare -A hosts_seen=([_any]=true) page_kinds=() page_origins=()

# add_backend PATH ADDRESS WEIGHT HEALTH HOST... adds an instance to the servers of its routes. nginx has no weight 0.
add_backend() {
	local host item prefix line='' owner=${1##*/} items kind origins allowed direct
	local address='[A-Za-z0-9.-]+(:[0-9]{1,5})?'
	backend_paths items &&
		backend_words kind pages 'static|rendered' 'static or rendered' &&
		backend_words origins origins "$address(=(/[A-Za-z0-9_.-]+)+)?" 'localhost:5000' &&
		backend_words allowed allowed_origin "none|https?://$address" 'http://localhost:5173, or none' &&
		backend_words direct direct_ports '[1-9][0-9]{3}|[1-5][0-9]{4}' '5000, from 1000 to 59999' || return 0

	if (($3 > 0)); then line="  server $2 weight=$3 max_fails=2 fail_timeout=2s;"$'\n'; fi
	if [[ ${kind-} ]]; then items+=(pages); fi

	for host in "${@:5}"; do
		host=${host/\*/_any}
		hosts_seen[$host]=true
		servers["$host /"]+=
		if [[ ${kind-} ]]; then
			page_kinds[$host]=$kind
			page_origins[$host]+=" ${origins[*]}"
		fi

		for item in "${items[@]:-/}"; do
			if [[ $item == none ]]; then continue; fi
			prefix=${item%%=*}
			if [[ $prefix != / ]]; then prefix=${prefix%/}; fi
			if [[ $item == *=* ]]; then replacements["$host $prefix"]=${item#*=}; fi
			add_server "$host $prefix"
		done
	done

	for item in "${direct[@]}"; do
		if [[ $item != "$listen_port" ]]; then
			hosts_seen[:$item]=true
			add_server ":$item /"
		fi
	done
}

# add_server ROUTE adds the backend of add_backend to a route.
add_server() {
	[[ ${servers[$1]-} == *"$line"* ]] || servers[$1]+=$line
	servers[$1]+=
	owners[$1]=$owner
	if [[ ${allowed-} ]]; then allowed_origins[$1]=$allowed; fi
}

# print_upstream ROUTE prints the backends of a route, and the maps that its location needs.
print_upstream() {
	local number=${numbers[$1]} prefix=${1#* } replacement=${replacements[$1]-}
	[[ ${servers[$1]} ]] || return 0

	# With a zone, all workers share the turns and the failures.
	printf 'upstream route_%s {\n  zone backends 1m;\n%s}\n' "$number" "${servers[$1]}"

	if [[ $replacement ]]; then
		# The rest of the path is taken as the client has encoded it.
		if [[ $replacement == / ]]; then prefix+='\E/?\Q'; else replacement=${replacement%/}; fi
		printf 'map $request_uri $uri_%s { "~^\\Q%s\\E(?<rest>.*)" "%s$rest"; }\n' "$number" "$prefix" "$replacement"
	fi

	if [[ ${allowed_origins[$1]-} ]]; then
		printf 'map $is_same_origin$wants_html $origin_%s { 1 "%s"; default $http_origin; }\n' \
			"$number" "${allowed_origins[$1]#none}"
	fi
}

# print_action ROUTE prints the directives that pass a request to the backends of a route.
print_action() {
	local number=${numbers[$1]} prefix=${1#* } host=${1% *} uri=
	if [[ ! ${servers[$1]} ]]; then
		print_absence "$1"
		return
	fi

	if [[ ${allowed_origins[$1]-} ]]; then
		echo "    include headers.conf; proxy_set_header Origin \$origin_$number;"
	fi
	if [[ ${allowed_origins[$1]-} == http* ]]; then
		echo "    proxy_redirect ${allowed_origins[$1]} http\$secure://\$public_host;"
	fi

	if [[ ${replacements[$1]-} ]]; then
		uri=\$uri_$number
		echo "    if ($uri = '') { return 400; }"
		# A backend that redirects to its own address, as for a missing slash, does not know the prefix.
		if [[ ${servers[$1]} != "${servers["$host /"]}" ]]; then
			echo "    proxy_redirect http\$secure://\$public_host${replacements[$1]%/}/ http\$secure://\$public_host$prefix/;"
		fi
	fi

	if [[ $prefix == pages ]]; then print_origin_filter "$host"; fi
	echo "    proxy_pass http://route_$number$uri;"
}

# prefixes_of HOST prints the paths of a host other than /, each before those that it begins with.
prefixes_of() {
	local route
	for route in "${!servers[@]}"; do
		if [[ $route == "$1 /"?* ]]; then echo "${route#* }"; fi
	done | LC_ALL=C sort --reverse
}

# print_host HOST prints the virtual server of a host name or of a direct port. Its location / chooses a named
# location, which keeps the method and the body (ngx_http_core_module, error_page).
print_host() {
	local listen=$port name=$1 prefix prefixes choice=\$location_${numbers["$1 /"]}
	case $1 in
	_any) listen+=' default_server' ;;
	:*) listen=${1#:} name=_any ;;
	esac
	mapfile -t prefixes < <(prefixes_of "$1")

	echo "map \$uri $choice {"
	for prefix in "${prefixes[@]}"; do printf '  "~^\\Q%s\\E(/|$)" @route_%s;\n' "$prefix" "${numbers["$1 $prefix"]}"; done
	echo "  default $(default_location "$1");"
	echo '}'

	printf 'server {\n  listen %s;\n  server_name %s;\n  include server.conf;\n' "$listen" "$name"
	print_entrance "$choice"
	for prefix in "${prefixes[@]}"; do print_location "route_${numbers["$1 $prefix"]}" "$1 $prefix"; done
	print_location back_end "$1 /"
	if [[ ${servers["$1 pages"]+set} ]]; then print_front_end "$1"; fi
	echo '}'
}

# default_location HOST prints the location for the requests that no path claims.
default_location() {
	if [[ ${servers["$1 pages"]+set} ]]; then echo '$location_by_kind'; else echo @back_end; fi
}

# print_location NAME ROUTE [DIRECTIVES] prints a named location for a route.
print_location() {
	echo "  location @$1 { recursive_error_pages on; ${3-}"
	print_action "$2"
	echo '  }'
}

listen_port=$port
each_backend add_backend
find_absent_routes
offer_hold
proxies=$(print_proxies)
{
	echo "geo \$trusted_proxy { default 0; ${proxies//$'\n'/ 1; }${proxies:+ 1;} }"
	echo 'include requests.conf;'
	if [[ $hold_socket ]]; then print_wait; fi
	for route in "${!servers[@]}"; do
		numbers[$route]=${#numbers[@]}
		print_upstream "$route"
	done
	for name in "${!hosts_seen[@]}"; do print_host "$name"; done
} >"$ROBOCONF_CONFIG_DIR/backends.new"
mv "$ROBOCONF_CONFIG_DIR"/backends.{new,conf}
