#!/bin/bash
source "${0%/*}/lib/base.sh"
source "${0%/*}/lib/cluster.sh"
source "${0%/*}/lib/certificates.sh"

issue_certificates
rm -f "$cluster/voting"
echo 'etcd is starting' >"$cluster/etcd-status"

# Only root can list the backups. If no member has data, the one with the newest backup founds the cluster.
newest=$(find -H "$backups" -maxdepth 1 -name '*.dump' -printf '%Ts\n' 2>/dev/null | sort -n | tail -n 1) || true
echo "${newest:-0}" >"$cluster/newest-backup"

chown --no-dereference postgres: "$folder"
own_folder postgres "$cluster"
