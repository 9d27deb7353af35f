#!/bin/bash
# With -W, a master keeps the sockets open and replaces its worker at a reload (management guide, 3 and 4).
source "${0%/*}/lib/backends.sh"

exec /usr/sbin/haproxy -W -db "${config[@]}"
