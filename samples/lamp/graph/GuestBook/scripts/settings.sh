#!/bin/bash
# Sourced by the scripts of GuestBook, which runs inside its parent Tomcat.
# shellcheck disable=SC2034

tomcat=$ANCESTOR_Tomcat_base-$ROBOCONF_DOMAIN
app=$tomcat/guestbook
context=$tomcat/conf/Catalina/localhost/ROOT.xml

# status prints the status of the page: 200 if the database can be read, 404 or nothing if the page is not loaded.
status() (
	exec 3<>"/dev/tcp/$ANCESTOR_Tomcat_ip/$ANCESTOR_Tomcat_port" && printf 'GET / HTTP/1.0\r\n\r\n' >&3
	read -r _ code _ <&3 && echo "$code"
) 2>/dev/null
