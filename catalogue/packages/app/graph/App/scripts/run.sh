#!/bin/bash
# Becomes the process of the Procfile, with the addresses of its services in the environment.
source "${0%/*}/lib/app.sh"

# procfile_command prints what follows the name of the process. The last line with that name counts.
procfile_command() {
	local line found=
	while IFS= read -r line || [[ $line ]]; do
		line=${line#$'\xef\xbb\xbf'} # a byte order mark
		if [[ ${line%$'\r'} =~ ^[[:blank:]]*"$process"[[:blank:]]*:[[:blank:]]*(.*)$ ]]; then found=${BASH_REMATCH[1]}; fi
	done <Procfile
	[[ $found && $found != '#'* ]] ||
		fail "the Procfile has no line \"$process: COMMAND\": add it, or change process of $ROBOCONF_INSTANCE_PATH"
	printf '%s' "$found"
}

# export_settings sets the imported variables whose names are in capitals, unless the instance has its own.
export_settings() {
	local name
	for name in $(compgen -e); do
		if [[ $name =~ ^.+_0_([A-Z][A-Z0-9_]*)$ && ! -v ${BASH_REMATCH[1]} ]]; then
			export "${BASH_REMATCH[1]}=${!name}"
		fi
	done
}

# export_url VARIABLE FACET... sets a variable to the url of the first facet that is imported, unless it has a value.
export_url() {
	local facet url
	for facet in "${@:2}"; do
		url=$(imported "$facet" 0 url)
		if [[ ${!1-} || ! $url ]]; then continue; fi
		[[ ! $(imported "$facet" 1 url) ]] || fail "$1 is ambiguous, because $(imported "$facet" 0 name) and" \
			"$(imported "$facet" 1 name) both offer $facet: give each a for, or import a narrower facet"
		export "$1=$url"
	done
}

cd "$ROBOCONF_FILES_DIR" || exit
export_settings
export_url DATABASE_URL postgres mysql sql
export_url CACHE_URL memcached redis cache
export_url REDIS_URL redis
export_url AMQP_URL amqp
export_url MQTT_URL mqtt
export_url LDAP_URL ldap
if [[ ! ${REDIS_URL-} && ${CACHE_URL-} =~ ^rediss?:// ]]; then export REDIS_URL=$CACHE_URL; fi
if [[ ${port-} ]]; then export PORT=$port; fi

procfile_line=$(procfile_command)
exec bash --norc -c "$procfile_line"
