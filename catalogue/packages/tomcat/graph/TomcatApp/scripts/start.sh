#!/bin/bash
# Loads the application into Tomcat, with its settings, and waits until its path health answers.
source "${0%/*}/lib/tomcat.sh"
source "${0%/*}/lib/environment.sh"
source "${0%/*}/lib/http.sh"

# xml TEXT prints a text as the value of an attribute.
xml() { sed -z 's/&/\&amp;/g; s/</\&lt;/g; s/"/\&quot;/g; s/\n/\&#10;/g' < <(printf %s "$1"); }

# decode TEXT prints a part of a URL without its percent-encoding.
decode() {
	local text=${1//\\/\\\\}
	printf %b "${text//%/\\x}"
}

# content prints the WAR file of the recipe, else its folder.
content() {
	local wars
	mapfile -t wars < <(find "$ROBOCONF_FILES_DIR" -maxdepth 1 -name '*.war' 2>/dev/null)
	((${#wars[@]} < 2)) || fail "$ROBOCONF_COMPONENT_NAME has ${#wars[@]} WAR files: keep one"
	[[ $(ls -A "$ROBOCONF_FILES_DIR" 2>/dev/null) ]] || fail "$ROBOCONF_COMPONENT_NAME has no files:" \
		'extend TomcatApp, and put pages or a WAR file into the folder files of your component'
	printf %s "${wars[0]:-$ROBOCONF_FILES_DIR}"
}

# parameters prints the variables in capitals that the instance exports or imports.
parameters() {
	local variable names=(DATABASE_URL CACHE_URL REDIS_URL AMQP_URL MQTT_URL LDAP_URL LDAP_USER LDAP_PASSWORD)
	for variable in $(compgen -e); do
		if [[ $variable =~ ^(${ROBOCONF_COMPONENT_NAME//[^A-Za-z0-9_]/_}|.+_0)_([A-Z][A-Z0-9_]*)$ ]]; then
			names+=("${BASH_REMATCH[2]}")
		fi
	done
	for variable in $(printf '%s\n' "${names[@]}" | sort -u); do
		[[ ! -v $variable ]] || echo "  <Parameter name=\"$variable\" value=\"$(xml "${!variable}")\" override=\"false\"/>"
	done
}

# data_source prints a pool of connections to DATABASE_URL, if Tomcat has a driver for it.
data_source() {
	[[ ${DATABASE_URL-} =~ ^(postgres|postgresql|mysql|mariadb)://(([^:@/]*)(:([^@/]*))?@)?(.+)$ ]] || return 0
	local part=("${BASH_REMATCH[@]}") scheme=mariadb driver=org.mariadb.jdbc.Driver
	if [[ ${part[1]} == postgres* ]]; then scheme=postgresql driver=org.postgresql.Driver; fi
	echo "  <Resource name=\"jdbc/database\" type=\"javax.sql.DataSource\" closeMethod=\"close\" driverClassName=\"$driver\""
	echo "    url=\"$(xml "jdbc:$scheme://${part[6]}")\""
	echo "    username=\"$(xml "$(decode "${part[3]}")")\" password=\"$(xml "$(decode "${part[5]}")")\"/>"
}

require context '/|(/[A-Za-z0-9_][A-Za-z0-9_.-]*)+' 'a path such as / or /shop'
[[ $context != /ROOT ]] || fail "context of $ROBOCONF_INSTANCE_PATH is Tomcat's name for /: write that"
[[ -S $base/conf/manager.socket ]] || fail "no Tomcat has the port $port: set port in the server, not in $ROBOCONF_INSTANCE_PATH"
files=$(content)
chmod o+x "${ROBOCONF_FILES_DIR%/*}" # so that Tomcat can read the files, as a service can read its own
export_imports
unload
[[ ! -e $descriptor ]] || fail "another application of this Tomcat has the context $context: set another one, such as /shop"

{
	echo "$signature"
	echo "<Context docBase=\"$(xml "$files")\">"
	parameters
	data_source
	echo '</Context>'
} | as_user tomcat tee "$base/temp/context.xml" >/dev/null

trap 'unload' EXIT # a failed start leaves nothing that answers
answer=$(manage deploy --data-urlencode "config=file:$base/temp/context.xml")
as_user tomcat rm "$base/temp/context.xml"
[[ $answer == OK* ]] || fail "${answer%$'\r'}; see: roboconf logs ${ROBOCONF_INSTANCE_PATH%/*}"
healthy() (check_health)
wait_for 60 healthy
trap - EXIT
