#!/bin/bash
# Creates the top entry of the subtree if it is missing, and sets its password.
source "${0%/*}/lib/admin.sh"

# LDAP compares names without case, so Shop and shop would be one subtree.
require unit '[^A-Z]*' 'a name without capitals: set unit in the instance'
[[ $user == "ou=$unit,o=directory" ]] || fail "user of $ROBOCONF_INSTANCE_PATH follows from unit: set that instead"
claim_account '' unit

exists "$user" || printf 'dn: %s\nobjectClass: organizationalUnit\nou: %s\n' "$user" "$unit" | as_admin ldapadd >/dev/null
as_admin ldappasswd -T <(printf %s "$password") "$user"
