#!/bin/bash
# Sourced by the recipes of GuestBook, which runs inside its parent Tomcat.

tomcat=$ANCESTOR_Tomcat_base-$ROBOCONF_DOMAIN
app=$tomcat/apps/guestbook
context=$tomcat/conf/Catalina/localhost/ROOT.xml

# write_context writes the settings of the application, with the database address. Tomcat then (re)loads it.
# The search for tags and annotations in libraries is disabled: there are none, and it takes most of the time.
write_context() {
	cat >"$context.new" <<END
<?xml version="1.0" encoding="UTF-8"?>
<Context docBase="$app">
  <Parameter name="database" value="jdbc:mariadb://$MySQL_0_ip:$MySQL_0_port/$MySQL_0_database?user=$MySQL_0_user"/>
  <Parameter name="where" value="$ROBOCONF_INSTANCE_PATH"/>
  <JarScanner scanClassPath="false" scanManifest="false">
    <JarScanFilter defaultTldScan="false" defaultPluggabilityScan="false"/>
  </JarScanner>
</Context>
END
	cmp -s "$context.new" "$context" || cp "$context.new" "$context"
	rm -f "$context.new"
}

# answers requests the page, which is available only if the database can be read.
answers() {
	(
		exec 3<>"/dev/tcp/127.0.0.1/$ANCESTOR_Tomcat_port"
		printf 'GET / HTTP/1.0\r\n\r\n' >&3
		read -r -t 60 status <&3 && [[ $status == *" 200 "* ]]
	) 2>/dev/null
}

wait_for_answer() {
	while [ "$SECONDS" -lt 180 ]; do
		if answers; then return 0; fi
		sleep 0.5
	done
	echo "the page does not come: see $tomcat/logs" >&2
	return 1
}
