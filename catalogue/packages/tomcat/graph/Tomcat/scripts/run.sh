#!/bin/bash
# Runs Tomcat in the foreground, with the folder of the instance as CATALINA_BASE (RUNNING.txt of Tomcat).
source "${0%/*}/lib/base.sh"

export CATALINA_HOME=/usr/share/tomcat10 CATALINA_BASE=$ROBOCONF_DATA_DIR CATALINA_OPTS=$java_options
cd "$CATALINA_BASE" || exit
umask 077 # conf and temp get passwords of applications, and Tomcat wants a private folder for its socket
# Each application loads itself again. Those of the last run may be gone, and a killed process has left its socket.
rm -rf conf webapps work
mkdir -p conf/Catalina/localhost lib logs temp webapps/roboconf-manager/WEB-INF

cp "$CATALINA_HOME"/skel/conf/{catalina.properties,context.xml,web.xml} conf/
cp -r "$ROBOCONF_CONFIG_DIR"/conf .
cp "$ROBOCONF_CONFIG_DIR/manager.xml" webapps/roboconf-manager/WEB-INF/web.xml
ln -sf /usr/share/java/{postgresql,mariadb-java-client}.jar lib/

exec "$CATALINA_HOME/bin/catalina.sh" run
