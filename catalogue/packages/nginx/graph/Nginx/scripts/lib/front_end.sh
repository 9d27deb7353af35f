# shellcheck shell=bash
# shellcheck disable=SC2016,SC2154 # the variables are those of nginx, and of backends.sh
# Functions for a host whose front end and back end share the requests that no path claims.

# print_front_end HOST prints the locations that templates/requests.conf names.
print_front_end() {
	local pages="$1 pages" back_end="$1 /" intercept='proxy_intercept_errors on; error_page'
	local if_missing="$intercept 404 = @back_end_or_page;"
	if [[ ! ${servers[$back_end]} ]]; then if_missing=; fi

	print_location front_end "$pages"
	print_location page "$pages" "$if_missing"
	print_location back_end_or_page "$back_end" "$intercept 400 401 403 404 = @front_end;"

	if [[ ${page_kinds[$1]-} == rendered ]]; then
		print_location form "$pages" "$intercept 404 405 = @back_end;"
	else
		print_location form "$back_end"
	fi

	if [[ ! ${servers[$pages]} ]]; then
		print_location file "$pages"
		print_location download "$pages"
		return
	fi

	print_file_location file @back_end
	print_file_location download @back_end_or_page
	cat <<-END
		  location = /.probe {
		    internal; proxy_method HEAD; proxy_pass_request_body off; proxy_pass_request_headers off;
		    include headers.conf; proxy_set_header Content-Length ''; proxy_set_header Accept text/html;
		    proxy_pass http://route_${numbers[$pages]}\$request_uri;
		  }
	END
}

# print_file_location NAME OTHER prints a location that asks the front end whether it has a file, and goes on to the
# location OTHER if not. auth_request turns a 404 into a 500, and logs that. The front end checks passwords itself.
print_file_location() {
	cat <<-END
		  location @$1 {
		    recursive_error_pages on; error_log stderr crit;
		    auth_request /.probe; auth_request_set \$probed \$probe_result;
		    error_page 401 = @page; error_page 403 500 = $2;
		    try_files /.none @$1_\$probed;
		  }
		  location @$1_found { recursive_error_pages on; error_page 418 = @front_end; return 418; }
		  location @$1_missing { recursive_error_pages on; error_page 418 = $2; return 418; }
	END
}

# print_origin_filter HOST prints the directives that replace the origins in the pages and scripts of a front end with
# the address that the browser has used.
print_origin_filter() {
	local origins origin address public number types separator
	local -A seen=()
	read -ra origins <<<"${page_origins[$1]-}"
	((${#origins[@]} > 0)) || return 0

	# Only uncompressed text can be searched, so the compression is done here.
	types='text/css text/javascript application/javascript application/x-javascript application/json text/x-component'
	echo "    include headers.conf; proxy_set_header Accept-Encoding '';"
	echo "    sub_filter_once off; sub_filter_last_modified on; sub_filter_types $types;"
	in_lab || echo "    gzip on; gzip_vary on; gzip_proxied any; gzip_types $types image/svg+xml;"

	for origin in "${origins[@]}"; do
		address=${origin%%=*}
		[[ ! ${seen[$address]-} ]] || continue
		seen[$address]=true

		public='${public_host}'${origin#"$address"}
		public=${public/=/}
		echo "    sub_filter http://$address http\$secure://$public; sub_filter https://$address http\$secure://$public;"
		echo "    sub_filter ws://$address ws\$secure://$public; sub_filter wss://$address ws\$secure://$public;"
		echo "    proxy_redirect http://$address/ http\$secure://$public/;"
		if [[ $address != *:* ]]; then continue; fi

		echo "    sub_filter $address $public;"
		if [[ $address == localhost:* ]]; then
			# A script may also add the port to its own host name. These are the forms that bundlers give that.
			number=${address#*:} public=${public#*\}}
			echo "    sub_filter 'location.hostname}:$number' 'location.host}$public';"
			for separator in '+"' ' + "' ',"' ', "'; do
				echo "    sub_filter 'location.hostname$separator:$number' 'location.host$separator$public';"
			done
		fi
	done
}
