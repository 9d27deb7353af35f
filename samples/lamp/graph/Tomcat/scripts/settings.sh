#!/bin/bash
# Sourced by the recipes of Tomcat. base and port are exported by the component: see main.graph.

export CATALINA_HOME=/usr/share/tomcat10
export CATALINA_BASE=$base-$ROBOCONF_DOMAIN # other deployments may run on this host
pid_file=$CATALINA_BASE/tomcat.pid
export CATALINA_PID=$pid_file
# A quick start matters more here than speed after hours: a simple compiler and a simple collector.
export CATALINA_OPTS="-Dlamp.port=$port -Djava.awt.headless=true -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

# running looks for the folder in the arguments, because another process may have the number after a reboot.
running() { grep -qsF "$CATALINA_BASE" "/proc/$(cat "$pid_file" 2>/dev/null)/cmdline"; }

listens() { (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; }
