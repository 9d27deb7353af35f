#!/bin/bash
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/cluster.sh"

etcd_has_quorum "$client_port" && exit
cat "$cluster/etcd-status"
exit 1
