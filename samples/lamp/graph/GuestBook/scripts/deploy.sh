#!/bin/bash
# Copies the application and the database driver to Tomcat, and removes the pages that Tomcat has compiled.
set -eu
. ./settings.sh

rm -rf "$app" "$tomcat/work/Catalina/localhost/ROOT"
cp -r "$ROBOCONF_FILES_DIR/guestbook" "$app"
install -D -t "$app/WEB-INF/lib" /usr/share/java/mariadb-java-client.jar
chmod -R a+rX "$app"
