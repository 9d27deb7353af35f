#!/bin/bash
# Runs before the server, and adds the users of templates/people.ldif the first time.
set -eu

cd "$ROBOCONF_DATA_DIR"
if [ ! -e loaded ]; then
	rm -f ./*.mdb # of a start that was interrupted
	slapadd -q -f "$ROBOCONF_CONFIG_DIR/slapd.conf" -l "$ROBOCONF_CONFIG_DIR/people.ldif"
	chown openldap: ./*.mdb
	touch loaded
fi
