#!/bin/bash
# The token is the surname of a person in the subtree.
source "${0%/*}/lib/base.sh"

# as NAME PASSWORD PROGRAM ARGUMENT... runs a client with an account.
as() { "$3" -x -H "$ldap_0_url" -D "$1" -y <(printf %s "$2") "${@:4}"; }
own() { as "$ldap_0_user" "$ldap_0_password" "$@"; }
add_person() { printf 'dn: uid=%s,%s\nobjectClass: inetOrgPerson\ncn: Ada\nsn: %s\n' "$1" "$2" "$token" | own ldapadd; }

# refused COMMAND... fails unless the result is noSuchObject or insufficientAccessRights (RFC 4511, 4.1.9).
refused() {
	local result=0
	"$@" &>/dev/null || result=$?
	((result == 32 || result == 50)) || fail "the result of $* is $result"
}

person=uid=ada,$ldap_0_user
if [[ $step != read ]]; then
	own ldapdelete "$person" 2>/dev/null || true # of an earlier run
	add_person ada "$ldap_0_user"
	own ldappasswd -T <(printf %s "ada$token") "$person"
fi
[[ $(own ldapsearch -LLL -o ldif_wrap=no -b "$ldap_0_user" uid=ada sn) == *"sn: $token" ]] || fail "$person lacks the token"
[[ $(as "$person" "ada$token" ldapwhoami) == "dn:$person" ]] || fail "$person cannot log in"

if [[ $step == intrude ]]; then
	first=ou=$other,o=directory
	refused own ldapsearch -b "$first"
	refused own ldapsearch -b "uid=ada,$first"
	refused own ldapsearch -b o=directory
	refused own ldapdelete "uid=ada,$first"
	# ldappasswd exits with 1 for each result.
	[[ $(own ldappasswd -T <(printf %s "$token") "$first" 2>&1) =~ \((32|50)\) ]] || fail "the password of $first is not safe"
	refused add_person eve "$first"
	refused ldapsearch -x -H "$ldap_0_url" -b "$first"
fi
