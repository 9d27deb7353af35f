# The part of bed.sh that runs a Swarm.
# shellcheck shell=bash disable=SC2154 # bed.sh sets the variables

engine() { docker -H "unix://$dir/node$1.sock" "${@:2}"; }
nodes_ready() { [ "$(engine 1 node ls --format '{{.Status}}' | grep -c Ready)" = "$nodes" ]; }

start_cluster() {
	ssh-keygen -q -t ed25519 -N '' -C bed -f key
	start_nodes
	for n in $(seq "$nodes"); do
		await engine "$n" version
		if [ "$n" = 1 ]; then
			engine 1 swarm init --advertise-addr "$gateway$n" >/dev/null
		else
			engine "$n" swarm join --advertise-addr "$gateway$n" --token "$(engine 1 swarm join-token -q worker)" "${gateway}1"
		fi
	done
	await nodes_ready
}

start_node() {
	mkdir -m 700 /run/sshd /root/.ssh
	cp key.pub /root/.ssh/authorized_keys
	ssh-keygen -q -t ed25519 -N '' -C '' -f /run/host_key
	echo "$address,$name $(</run/host_key.pub)" >>known_hosts
	# sshd refuses an account that is locked on the host.
	echo 'root:*:19000::::::' >/etc/shadow
	/usr/sbin/sshd -f /dev/null -h /run/host_key -E "$dir/logs/$name-sshd.log" \
		-o PasswordAuthentication=no -o 'Subsystem sftp internal-sftp'
	daemon "$name-docker" dockerd -H unix:///var/run/docker.sock -H "unix://$dir/$name.sock" \
		--exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$bed/$name" \
		--insecure-registry "$gateway/32" --registry-mirror "http://$gateway:5000"
}
