#!/bin/bash
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/cluster.sh"
source "${0%/*}/lib/hosts.sh"

require folder '(/[A-Za-z0-9._-]+)+' 'an absolute path without blanks'
require members '[3579]' 'the number of members: 3, 5, 7 or 9'
require client_port '[0-9]+' 'a number'
require peer_port '[0-9]+' 'a number'
((${#member} <= 40)) || fail "the path of the machine $ROBOCONF_SCOPED_INSTANCE_PATH must have at most 40 characters"

own_folder postgres "$cluster"
chmod 700 "$cluster"
echo "$ip" | install -m 644 /dev/stdin "$cluster/address"
announce_members
