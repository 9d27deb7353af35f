#!/bin/bash
# Runs a test bed. A copy of this file is in the folder of each bed.
#   bed.sh run COMMAND...       runs a command in the outer network
#   bed.sh on NODE COMMAND...   runs a command on a node
#   bed.sh api PATH [OPTION...] calls Kubernetes as administrator, with options of curl
set -euo pipefail
dir=$(dirname "$(realpath "$0")")
gateway=10.77.0.1
ingress=10.77.0.2

run() { exec nsenter -t "$(<"$dir/outer.pid")" -n "$@"; }
on() { exec nsenter -t "$(<"$dir/$1.pid")" -n -m -u -p env -i HOME=/root PATH=/usr/sbin:/usr/bin "${@:2}"; }

# record NAME stores the id that this process has on the host, whose /proc must still be mounted.
record() {
	local pid
	read -r pid _ </proc/self/stat
	echo "$pid" >"$dir/$1.pid"
}

# daemon NAME COMMAND... starts a command with a log of its own.
daemon() { "${@:2}" >>"$dir/logs/$1.log" 2>&1 & }

# await COMMAND... repeats a command until it succeeds.
await() {
	local end=$((SECONDS + 180)) output
	until output=$("$@" 2>&1); do
		if ((SECONDS > end)); then
			echo "$* still fails: $output" >&2
			return 1
		fi
		sleep 0.3
	done
}

# outer NAME NODES runs in new namespaces until its input ends. The kernel then kills every process of the bed.
outer() {
	export bed=$1 nodes=$2
	record outer
	mount -t tmpfs -o mode=755 run /run
	mkdir -p /run/bed "$dir/shared"
	mount --bind "$dir" /run/bed
	dir=/run/bed
	cd $dir
	{
		trap 'echo $? >&3' EXIT
		network
		start_cluster
	} 3>&1 >&2 &
	cat >/dev/null
}

network() {
	ip link set lo up
	# Without an address of its own, a bridge changes it when a port is added.
	ip link add bed address 02:00:00:00:00:01 type bridge
	ip address add $gateway/24 dev bed
	ip address add $ingress/24 dev bed
	ip link set bed up
	# There is no route out. A router says so at once.
	echo 1 >/proc/sys/net/ipv4/ip_forward
	echo "127.0.0.1 localhost" >hosts
	for n in $(seq "$nodes"); do
		echo "$gateway$n node$n" >>hosts
		ip netns add "node$n"
		ip link add "node$n" type veth peer name eth0 netns "node$n"
		ip link set "node$n" master bed up
	done
	cat >registry.yaml <<-EOF
		version: 0.1
		log: {level: warn, accesslog: {disabled: true}}
		storage: {filesystem: {rootdirectory: $dir/registry}}
		http: {addr: "$gateway:5000"}
	EOF
	daemon registry docker-registry serve registry.yaml
	daemon dns dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ \
		--address=/debian.org/$gateway --local=/debian.org/ --server=/svc.cluster.local/$gateway#5300 \
		--address=/example.org/$ingress --local=/example.org/
	await curl -fsS http://$gateway:5000/v2/
}

start_nodes() {
	for n in $(seq "$nodes"); do
		daemon "node$n" nsenter --net="/run/netns/node$n" unshare -m -u -i -p -f tini -- "$dir/bed.sh" node "$n"
	done
}

# node NUMBER runs in the namespaces of a node.
node() {
	n=$1 name=node$1 address=$gateway$1
	record "$name"
	own_files
	mask_kernel_settings
	hostname "$name"
	ip link set lo up
	ip address add "$address/24" dev eth0
	ip link set eth0 up
	ip route add default via $gateway
	echo 1 >/proc/sys/net/ipv4/ip_forward
	mount --make-rshared /
	start_node
	wait
}

# own_files leaves a node the programs of the host, and replaces each folder that it writes to.
own_files() {
	mount -t proc proc /proc
	mount -t tmpfs -o mode=755 run /mnt
	mkdir /mnt/{bed,cgroup,etc,work,lock}
	mount --bind "$dir" /mnt/bed
	mount -n --move /mnt /run
	cd "$dir"
	# A sysfs shows the network devices of the namespace in which it was mounted.
	mount --move /sys/fs/cgroup /run/cgroup
	umount -l /sys
	mount -t sysfs sysfs /sys
	mount --move /run/cgroup /sys/fs/cgroup
	mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work etc /etc
	for folder in /var/lib /var/log /root /opt /srv /tmp; do
		mkdir -p "$name$folder"
		mount --bind "$name$folder" $folder
	done
	chmod 1777 /tmp
	mkdir /srv/shared
	mount --bind shared /srv/shared
	rm -rf /etc/{hosts,resolv.conf,machine-id,docker,containerd,cni}
	cp hosts /etc/hosts
	echo "nameserver $gateway" >/etc/resolv.conf
	tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
}

# The kubelet and dockerd set these parameters of the whole kernel, unless they read the values that they want.
mask_kernel_settings() {
	local setting file
	for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
		kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
		file=$(mktemp -p /run)
		echo "${setting#*=}" >"$file"
		mount --bind "$file" "/proc/sys/${setting%=*}"
	done
}

# This is swarm.sh or kubernetes.sh, with start_cluster and start_node.
# shellcheck source=/dev/null
. "$dir/engine.sh"
# outer and node would damage the host. They run only as the child of process 1 in new namespaces.
case ${1-}:$$ in
outer:2 | node:2 | run:* | on:* | api:* | await:* | start_apiserver:* | stop_apiserver:*) "$@" ;;
*) sed -n '3,5s/^# *//p' "$0" >&2 && exit 2 ;;
esac
