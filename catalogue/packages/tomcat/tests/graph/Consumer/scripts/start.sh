#!/bin/bash
# Tomcat has no data, so each step is the same.
source "${0%/*}/lib/base.sh"

# answers PATH TEXT OPTION... fails unless curl prints that text for a page.
answers() {
	local got
	got=$(curl --silent --show-error --max-time 60 "${@:3}" "http://$Shop_0_ip:$Shop_0_port$1")
	[[ $got == "$2" ]] || fail "$1 answers '$got' instead of '$2'"
}

answers "/?token=$token" "$token|tomcat|<a & b>|$sql_0_url|jdbc:postgresql://$sql_0_ip:5432/shop|the shop"
answers "$Blog_0_context/" '/our/blog|null'
answers /roboconf-manager/list 404 --output /dev/null --write-out '%{http_code}'
