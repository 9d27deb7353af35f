#!/bin/bash
# Creates the folder of this Tomcat, into which its applications are deployed.
set -eu

mkdir -p "$base-$ROBOCONF_DOMAIN"/{conf/Catalina/localhost,logs,temp,webapps,work}
cp "$ROBOCONF_FILES_DIR"/{server,web}.xml "$base-$ROBOCONF_DOMAIN/conf/"
chown -R tomcat: "$base-$ROBOCONF_DOMAIN"
