#!/bin/bash
# Prepares the folder for data, and the top entry. Only root and the server can reach the socket in that folder.
source "${0%/*}/lib/base.sh"

require folder '/[A-Za-z0-9/._-]{1,100}' 'an absolute path of at most 100 letters, digits and /._-'
own_folder openldap "$folder"
chmod 700 "$folder"
[[ $(/usr/sbin/slapd -VV 2>&1) =~ slapd\ ([0-9]+\.[0-9]+) ]] || fail 'slapd -VV names no version'
mark_version OpenLDAP "$folder" "${BASH_REMATCH[1]}"

# offline PROGRAM ARGUMENT... runs a tool that works on the files of the stopped server.
offline() { as_user openldap "/usr/sbin/$1" -f "$ROBOCONF_CONFIG_DIR/slapd.conf" "${@:2}"; }

if [[ ! $(offline slapcat -H 'ldap:///o=directory??base' 2>/dev/null) ]]; then
	printf 'dn: o=directory\nobjectClass: organization\no: directory\n' | offline slapadd
fi

# Each subtree sets its password again. One that was undeployed with the server, or lost with a machine, gets none.
change=$(offline slapcat -o ldif_wrap=no -H 'ldap:///o=directory??one?(userPassword=*)' |
	sed -n 's/^dn:.*/&\nchangetype: modify\nreplace: userPassword\n-\n/p')
if [[ $change ]]; then offline slapmodify <<<"$change"; fi
