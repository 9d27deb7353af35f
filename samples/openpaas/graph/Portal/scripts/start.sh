#!/bin/bash
# Adds the users of templates/people.ldif to the directory. The result 68 means that they are there already.
set -eu

ldapadd -c -x -H "$ldap_0_url" -D "$ldap_0_user" -y <(printf %s "$ldap_0_password") \
	-f "$ROBOCONF_CONFIG_DIR/people.ldif" || (($? == 68))
