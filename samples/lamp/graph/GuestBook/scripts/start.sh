#!/bin/bash
# Loads the application into Tomcat with templates/ROOT.xml; waits until its page is available.
set -eu
. ./settings.sh

[ "$port" = "$ANCESTOR_Tomcat_port" ] || { echo "port must be that of Tomcat, $ANCESTOR_Tomcat_port" >&2 && exit 1; }
if ! cmp -s "$ROBOCONF_CONFIG_DIR/ROOT.xml" "$context"; then
	# The file appears at once: Tomcat does not try again if it has seen it half written.
	install --mode 644 "$ROBOCONF_CONFIG_DIR/ROOT.xml" "$context.new"
	mv "$context.new" "$context"
fi
until [ "$(status)" = 200 ]; do sleep 0.1; done
echo "reads $MySQL_0_database at $MySQL_0_ip:$MySQL_0_port"
