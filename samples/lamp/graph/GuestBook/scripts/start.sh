#!/bin/bash
# Loads the application into Tomcat with templates/ROOT.xml; waits until its page is available.
set -eu
. ./settings.sh

[ "$port" = "$ANCESTOR_Tomcat_port" ] || { echo "port must be that of Tomcat, $ANCESTOR_Tomcat_port" >&2 && exit 1; }
install --compare --mode 644 "$ROBOCONF_CONFIG_DIR/ROOT.xml" "$context"
until [ "$(status)" = 200 ]; do sleep 0.1; done
echo "reads $MySQL_0_database at $MySQL_0_ip:$MySQL_0_port"
