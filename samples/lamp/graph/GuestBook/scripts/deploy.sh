#!/bin/bash
# Copies the application and the database driver to Tomcat. Start loads them.
set -eu
. ./settings.sh

driver=/usr/share/java/mariadb-java-client.jar
if [ ! -e "$driver" ]; then
	apt-get update -q
	DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends libmariadb-java
fi
rm -rf "$app"
mkdir -p "$app/WEB-INF/lib"
cp -r "$ROBOCONF_FILES_DIR/guestbook/." "$app/"
cp -L "$driver" "$app/WEB-INF/lib/"
chmod -R a+rX "$app"
