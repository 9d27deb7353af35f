#!/bin/bash
source "${0%/*}/lib/base.sh"

if [[ /run/roboconf-tomcat-$port -ef $ROBOCONF_DATA_DIR ]]; then rm "/run/roboconf-tomcat-$port"; fi
