# shellcheck shell=bash
# What the scripts of an application have in common.
source "${0%/*}/lib/base.sh"

base=/run/roboconf-tomcat-$port
# Tomcat's name for the files of a context (configuration reference, "The Context Container", Naming).
name=${context#/}
name=${name//\//#}
descriptor=$base/conf/Catalina/localhost/${name:-ROOT}.xml
signature="<!-- $ROBOCONF_CLEAN_INSTANCE_PATH -->"

# manage COMMAND OPTION... sends a command for the context to Tomcat's manager. The answer begins with OK or FAIL.
manage() {
	curl --silent --show-error --noproxy '*' --unix-socket "$base/conf/manager.socket" --header 'Accept-Language: en' \
		--get --data-urlencode "path=$context" "${@:2}" "http://localhost/roboconf-manager/$1"
}

# unload removes the context if it is that of this instance. The server may be stopped.
unload() {
	grep -qsxF -- "$signature" "$descriptor" || return 0
	manage undeploy &>/dev/null || true
	as_user tomcat rm -rf "$descriptor" "$base/webapps/${name:-ROOT}" "$base/work/Catalina/localhost/${name:-ROOT}"
}
