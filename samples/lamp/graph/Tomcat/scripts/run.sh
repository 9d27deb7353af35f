#!/bin/bash
# Runs Tomcat in the foreground. base and port are exported by the component: see main.graph.
set -eu

export CATALINA_BASE=$base-$ROBOCONF_DOMAIN # other deployments may run on this host
# A quick start matters more here than speed after hours: a simple compiler and a simple collector.
export CATALINA_OPTS="-Dlamp.port=$port -Djava.awt.headless=true -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
exec /usr/share/tomcat10/bin/catalina.sh run
