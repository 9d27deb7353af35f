#!/bin/bash
# An application has no data, so each step is the same.
source "${0%/*}/lib/base.sh"

python=http://$SampleWeb_0_ip:$SampleWeb_0_port

# answers URL TEXT tells whether a page has that text.
answers() {
	local got
	got=$(curl --silent --show-error --max-time 5 "$1")
	[[ $got == "$2" ]] || { echo "$1 answers '$got' instead of '$2'" >&2 && return 1; }
}

answers "$python/about" "app app app $sql_0_url"
answers "http://$SampleNode_0_ip:$SampleNode_0_port/" "app app $sql_0_url"
curl --silent --show-error --fail --output /dev/null --request PUT --data "$token" "$python/task"
wait_for 20 answers "$python/result" "$token app"
