# shellcheck shell=sh
# postgresql-ha leaves this script in the data of a cluster. The package postgresql runs it before it starts a single
# server on them, as after a rollback. That is only allowed if no other member can have later writes.
set -eu

data=$(cd "${0%/*}/.." && pwd)
cluster=${data%/*}/cluster

if [ ! -e "$cluster/closed" ] && [ ! -e "$cluster/take-over" ]; then
	echo "$data belongs to a cluster whose other members may have later writes, so it is unchanged." \
		"Deploy the cluster again. To continue without them, create the file $cluster/take-over" >&2
	exit 1
fi

rm -rf "$cluster/etcd" "$cluster/id" "$data/standby.signal" "$data/patroni.dynamic.json" "$data"/pg_replslot/*
sed -i '/# postgresql-ha$/d' "$data/postgresql.conf"
sync
rm -r "$data/roboconf-upgrade"
rm -f "$cluster/alone" "$cluster/closed" "$cluster/take-over"
echo "$data has left its cluster"
