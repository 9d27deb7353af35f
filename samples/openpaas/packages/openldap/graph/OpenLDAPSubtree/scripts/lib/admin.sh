# shellcheck shell=bash
# What start and undeploy have in common.
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/binding.sh"

# as_admin PROGRAM ARGUMENT... runs a client as the administrator. Its exit code is the result of LDAP (RFC 4511, 4.1.9).
as_admin() { LDAPNOINIT=1 "$1" -Q -Y EXTERNAL -H "ldapi://${folder//\//%2F}%2Fldapi" "${@:2}"; }

# exists NAME tells whether the directory has that entry.
exists() {
	local output
	output=$(as_admin ldapsearch -b "$1" -s base 1.1 2>&1) && return
	(($? == 32)) || fail "$output" # noSuchObject
	return 1
}

# remove_account UNIT removes the password of a top entry. A stopped server does that at its next start.
remove_account() {
	local name=ou=$1,o=directory
	if as_admin ldapwhoami &>/dev/null && exists "$name"; then
		printf 'dn: %s\nchangetype: modify\nreplace: userPassword\n-\n' "$name" | as_admin ldapmodify >/dev/null
	fi
}
