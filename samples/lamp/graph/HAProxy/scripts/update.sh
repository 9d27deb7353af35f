#!/bin/bash
# A Tomcat appeared or disappeared: HAProxy learns it while it runs. The configuration is for its next start.
set -eu
. ./settings.sh

write_config
if running; then
	set_servers
fi
echo "${ROBOCONF_IMPORT_CHANGED_INSTANCE_PATH:-something} is ${ROBOCONF_UPDATE_STATUS:-other}: ${Tomcat_size:-0} Tomcat(s) behind"
