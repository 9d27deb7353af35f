# shellcheck shell=bash
# Each account keeps its lines in its directory, which the agent deletes with it, also if only the broker is undeployed.
source "${0%/*}/lib/base.sh"

# shellcheck disable=SC2034 # for the scripts that read this file
directory=${ROBOCONF_FILES_DIR%/*}
umask 077
shopt -s nullglob

# store NAME replaces a file of the broker with the input. It writes as the broker, so that no link leads root elsewhere.
store() {
	as_user mosquitto tee "$folder/$1.new" >/dev/null
	as_user mosquitto mv "$folder/$1"{.new,}
}

# join_accounts DIRECTORY gives the broker with that directory the lines of the instances on it (PL-20).
join_accounts() {
	cat /dev/null "$1"+*/passwords | store passwords
	cat - "$1"+*/acl <<<'pattern readwrite %u/#' | store acl
}

# apply is for an account. At SIGHUP the broker reads the files, and disconnects the clients that have lost their account.
apply() {
	local pid
	join_accounts "${directory%+*}"
	pid=$(as_user mosquitto cat "$folder/pid" 2>/dev/null) || return 0 # it is stopped
	if grep -qsx mosquitto "/proc/$pid/comm"; then kill -HUP "$pid"; fi
}
