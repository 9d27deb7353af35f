#!/bin/bash
# Sourced by the recipes of Member. port and founder are exported by the component: see main.graph.

base=/var/lib/replicas/$ROBOCONF_CLEAN_INSTANCE_PATH-$ROBOCONF_DOMAIN
pid_file=$base/etcd.pid

# Settings of etcd for the first start; later, its data count. Members communicate on port 2380.
export ETCD_NAME=$ROBOCONF_CLEAN_INSTANCE_PATH
export ETCD_DATA_DIR=$base/data
export ETCD_LISTEN_CLIENT_URLS=http://$ip:$port ETCD_ADVERTISE_CLIENT_URLS=http://$ip:$port
export ETCD_LISTEN_PEER_URLS=http://$ip:2380 ETCD_INITIAL_ADVERTISE_PEER_URLS=http://$ip:2380
export ETCD_INITIAL_CLUSTER=$ETCD_NAME=http://$ip:2380 ETCD_INITIAL_CLUSTER_STATE=new

# running checks the name of the process, because another process may have its number after a reboot.
running() { grep -qs etcd "/proc/$(cat "$pid_file" 2>/dev/null)/cmdline"; }

# at runs a command of etcdctl on one member: at ADDRESS:PORT COMMAND...
at() { etcdctl --endpoints "$1" "${@:2}"; }

# leave removes this member from the cluster of another member.
leave() {
	local id
	for id in $(at "$1" member list | grep -F -e ", $ETCD_NAME, " -e ", $ETCD_LISTEN_PEER_URLS, " | cut -d , -f 1); do
		at "$1" member remove "$id"
	done
}
