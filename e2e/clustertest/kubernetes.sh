# The part of bed.sh that runs Kubernetes. The control plane is in the outer network.
# shellcheck shell=bash disable=SC2154 # bed.sh sets the variables

api() {
	(run curl -sS --fail-with-body --noproxy '*' --cacert "$dir/server.crt" \
		-H "Authorization: Bearer $(<"$dir/admin.token")" "https://$gateway:6443$1" "${@:2}")
}

node_ready() {
	local node
	node=$(api "/api/v1/nodes/node$1") && [[ $node = *KubeletReady* && $node != *'"taints"'* ]]
}

start_cluster() {
	credentials
	daemon etcd etcd --data-dir /run/etcd
	daemon apiserver keep_apiserver
	await api /readyz
	local common=(--kubeconfig kubeconfig --leader-elect=false --secure-port 0)
	daemon controllers kubernetes/kube-controller-manager "${common[@]}" --root-ca-file server.crt \
		--service-account-private-key-file accounts.key --flex-volume-plugin-dir /run/flex --kube-api-qps 100 \
		--node-monitor-period 2s --node-monitor-grace-period 20s --node-eviction-rate 1
	daemon scheduler kubernetes/kube-scheduler "${common[@]}"
	start_nodes
	for n in $(seq "$nodes"); do
		ip route add "10.244.$n.0/24" via "$gateway$n"
		await node_ready "$n"
	done
	ip route add 10.96.0.0/16 via "${gateway}1"
	start_traefik
	await docker -H "unix://$dir/node1.sock" version
}

# Traefik runs in the outer network, like a load balancer that no lost node affects. Its entry points are those of its
# Helm chart.
start_traefik() {
	api /apis/networking.k8s.io/v1/ingressclasses -H 'Content-Type: application/yaml' \
		-d '{metadata: {name: traefik}, spec: {controller: traefik.io/ingress-controller}}'
	KUBECONFIG=kubeconfig daemon traefik kubernetes/traefik --global.checknewversion=false \
		--global.sendanonymoususage=false --providers.kubernetesingress \
		--providers.kubernetesingress.ingressendpoint.ip="$ingress" --entrypoints.web.address="$ingress:80" \
		--entrypoints.websecure.address="$ingress:443" --entrypoints.websecure.http.tls=true
}

credentials() {
	openssl genrsa -out accounts.key 2048
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout server.key -out server.crt \
		-subj /CN=bed -addext "subjectAltName=IP:$gateway,IP:10.96.0.1,DNS:kubernetes.default.svc"
	openssl rand -hex 16 >admin.token
	openssl rand -hex 16 >user.token
	printf '%s\n' "$(<admin.token),admin,admin,system:masters" "$(<user.token),user,user" >tokens.csv
	cat >kubeconfig <<-EOF
		apiVersion: v1
		kind: Config
		current-context: bed
		contexts: [{name: bed, context: {cluster: bed, user: bed, namespace: default}}]
		users: [{name: bed, user: {token: "$(<admin.token)"}}]
		clusters:
		- {name: bed, cluster: {server: "https://$gateway:6443", certificate-authority-data: $(base64 -w0 server.crt)}}
	EOF
}

keep_apiserver() {
	while sleep 0.5; do
		[ -e apiserver.stopped ] || (apiserver) || true
	done
}

apiserver() {
	record apiserver
	exec kubernetes/kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "$gateway" \
		--tls-cert-file server.crt --tls-private-key-file server.key --token-auth-file tokens.csv \
		--authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/16 --kubelet-preferred-address-types InternalIP \
		--service-account-issuer https://kubernetes.default.svc --service-account-key-file accounts.key \
		--service-account-signing-key-file accounts.key \
		--default-not-ready-toleration-seconds 15 --default-unreachable-toleration-seconds 15
}

stop_apiserver() {
	[ ! -e "$dir/apiserver.stopped" ] || return 0
	touch "$dir/apiserver.stopped"
	kill -KILL "$(<"$dir/apiserver.pid")"
	await test ! -e "/proc/$(<"$dir/apiserver.pid")"
}

start_apiserver() {
	rm -f "$dir/apiserver.stopped"
	await api /readyz
}

start_node() {
	for other in $(seq "$nodes"); do
		[ "$other" = "$n" ] || ip route add "10.244.$other.0/24" via "$gateway$other"
	done
	make_cgroups
	start_containerd
	# This engine only builds and pushes, so it leaves the firewall of the node alone.
	[ "$n" != 1 ] || daemon "$name-docker" dockerd -H "unix://$dir/$name.sock" --iptables=false \
		--exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$bed/docker" --insecure-registry "$gateway/32"
	cat >/etc/kubelet.yaml <<-EOF
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
		authorization: {mode: AlwaysAllow}
		cgroupDriver: cgroupfs
		cgroupRoot: /$bed/$name
		enforceNodeAllocatable: []
		oomScoreAdj: $(</proc/self/oom_score_adj)
		failSwapOn: false
		evictionHard: {memory.available: 10Mi}
		imageGCHighThresholdPercent: 100
		localStorageCapacityIsolation: false
		registryPullQPS: 0
		nodeLeaseDurationSeconds: 12
		nodeStatusUpdateFrequency: 3s
		volumePluginDir: /var/lib/flex
		clusterDNS: [$gateway]
		clusterDomain: cluster.local
	EOF
	daemon "$name-kubelet" kubernetes/kubelet --config /etc/kubelet.yaml --kubeconfig kubeconfig --node-ip "$address"
	echo $! >/run/kubelet.pid
	daemon "$name-proxy" kubernetes/kube-proxy --kubeconfig kubeconfig --proxy-mode iptables --cluster-cidr 10.244.0.0/16 \
		--conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
}

# The kubelet expects its root in each hierarchy.
make_cgroups() {
	local top group
	if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
		mkdir -p "/sys/fs/cgroup/$bed/$name"
		sed -E 's/[^ ]+/+&/g' "/sys/fs/cgroup/$bed/cgroup.controllers" >"/sys/fs/cgroup/$bed/cgroup.subtree_control"
		return
	fi
	for top in /sys/fs/cgroup/*/; do mkdir -p "$top$bed/$name"; done
	top=/sys/fs/cgroup/cpuset
	for group in "$bed" "$bed/$name"; do
		cat $top/cpuset.cpus >"$top/$group/cpuset.cpus"
		cat $top/cpuset.mems >"$top/$group/cpuset.mems"
	done
}

start_containerd() {
	mkdir -p /etc/containerd /etc/cni/net.d
	cat >/etc/cni/net.d/bed.conflist <<-EOF
		{"cniVersion": "0.4.0", "name": "bed", "plugins": [{
			"type": "bridge", "isDefaultGateway": true, "hairpinMode": true,
			"ipam": {"type": "host-local", "subnet": "10.244.$n.0/24"}
		}]}
	EOF
	cat >/etc/containerd/config.toml <<-EOF
		version = 2
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "$gateway:5000/pause:1"
		restrict_oom_score_adj = true
		disable_apparmor = true
		cni.bin_dir = "/usr/lib/cni"
		[plugins."io.containerd.grpc.v1.cri".registry.mirrors."*"]
		endpoint = ["http://$gateway:5000"]
	EOF
	daemon "$name-containerd" containerd
	await ctr version
}
