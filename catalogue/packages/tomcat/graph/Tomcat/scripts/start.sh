#!/bin/bash
# Makes the folder of the instance known to its applications, by the port, which no other server of the host has.
source "${0%/*}/lib/base.sh"

require port '[1-9][0-9]{0,4}' 'a number such as 8080'
if curl --silent --output /dev/null --unix-socket "/run/roboconf-tomcat-$port/conf/manager.socket" http://localhost/; then
	fail "another Tomcat of this host has the port $port"
fi
ln -sfn "$ROBOCONF_DATA_DIR" "/run/roboconf-tomcat-$port"
