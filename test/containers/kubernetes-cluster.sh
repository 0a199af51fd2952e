# Starts a one-node Kubernetes with a real kubelet, scheduler, kube-proxy, and CoreDNS. Source this
# file after lib.sh, in a sandbox, which also stops the processes.
# shellcheck shell=bash
# shellcheck disable=SC2154 # lib.sh sets work and sandbox_address

# The directory with the cluster's configuration, logs, and volumes.
cluster=$PWD/cluster
dns_address=10.200.0.53
pod_network=10.244.0.0/24

# start_kubernetes IMAGE_ARCHIVE... returns when the node is ready, and sets KUBECONFIG.
start_kubernetes() {
	local program archive
	for program in containerd coredns ctr etcd iptables kube{adm,ctl,let} \
		kube-{apiserver,controller-manager,proxy,scheduler} runc /usr/lib/cni/bridge; do
		command -v "$program" >/dev/null || fail "$program is not installed" 'test/README.md lists what this test needs'
	done

	mkdir -p "$cluster"/{cni,kubelet,log}
	create_credentials
	start_apiserver
	start_containerd

	await ctr version
	for archive; do ctr --namespace k8s.io images import "$archive" >/dev/null; done

	await kubectl get --raw /readyz
	start_controllers
	start_dns
	start_kubelet
	create_volumes
	await kubectl wait --for condition=Ready node/node1 --timeout 1s
}

# start_daemon NAME COMMAND... runs a command in the background, and writes its output to log/NAME.
start_daemon() {
	(cd "$cluster" && exec "${@:2}") >"$cluster/log/$1" 2>&1 </dev/null &
}

create_credentials() {
	cat >"$cluster/kubeadm.yaml" <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: $sandbox_address}
nodeRegistration: {name: node1, criSocket: "unix:///run/containerd/containerd.sock"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short)
certificatesDir: $cluster/pki
encryptionAlgorithm: ECDSA-P256
END
	kubeadm init phase certs all --config "$cluster/kubeadm.yaml" >/dev/null
	kubeadm init phase kubeconfig super-admin --config "$cluster/kubeadm.yaml" --kubeconfig-dir "$cluster" >/dev/null

	# The test changes the namespace in its own copy.
	export KUBECONFIG=$cluster/user.conf
	cp "$cluster/super-admin.conf" "$KUBECONFIG"
}

start_apiserver() {
	start_daemon etcd etcd --data-dir etcd --unsafe-no-fsync
	start_daemon apiserver kube-apiserver \
		--etcd-servers http://127.0.0.1:2379 \
		--advertise-address "$sandbox_address" \
		--service-cluster-ip-range 10.96.0.0/16 \
		--authorization-mode Node,RBAC \
		--client-ca-file pki/ca.crt \
		--tls-cert-file pki/apiserver.crt \
		--tls-private-key-file pki/apiserver.key \
		--service-account-issuer https://kubernetes.default.svc \
		--service-account-key-file pki/sa.pub \
		--service-account-signing-key-file pki/sa.key \
		--kubelet-client-certificate pki/apiserver-kubelet-client.crt \
		--kubelet-client-key pki/apiserver-kubelet-client.key
}

start_controllers() {
	local common=(--kubeconfig super-admin.conf --leader-elect=false --secure-port 0)

	# The long grace period keeps a busy machine from counting as a failed node.
	start_daemon controllers kube-controller-manager "${common[@]}" \
		--root-ca-file pki/ca.crt \
		--service-account-private-key-file pki/sa.key \
		--node-monitor-grace-period 10m
	start_daemon scheduler kube-scheduler "${common[@]}"

	# By default, kube-proxy would change the whole machine's limit on tracked connections.
	start_daemon proxy kube-proxy \
		--kubeconfig super-admin.conf \
		--cluster-cidr "$pod_network" \
		--conntrack-max-per-core 0 \
		--oom-score-adj 0
}

# The containers get no resource limits, and no protection from the OOM killer.
start_containerd() {
	cat >"$cluster/containerd.toml" <<END
version = 2
root = "$cluster/containerd"

[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$cluster/cni"}
END
	cat >"$cluster/cni/pods.conflist" <<END
{
  "cniVersion": "1.0.0",
  "name": "pods",
  "plugins": [{
    "type": "bridge",
    "bridge": "pods",
    "isDefaultGateway": true,
    "hairpinMode": true,
    "ipam": {"type": "host-local", "subnet": "$pod_network", "dataDir": "$cluster/addresses"}
  }]
}
END
	start_daemon containerd containerd --config containerd.toml
}

# Like most clusters, this one caches DNS responses for 30 seconds. No names exist outside of it.
start_dns() {
	ip address add "$dns_address/32" dev nowhere
	cat >"$cluster/Corefile" <<END
.:53 {
  bind $dns_address
  template ANY ANY {
    rcode NXDOMAIN
  }
}
cluster.local:53 {
  bind $dns_address
  errors
  cache 30
  kubernetes cluster.local {
    kubeconfig $cluster/super-admin.conf kubernetes-super-admin@kubernetes
    ttl 30
  }
}
END
	start_daemon coredns coredns -conf Corefile
}

start_kubelet() {
	cat >"$cluster/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
clusterDNS: [$dns_address]
clusterDomain: cluster.local
resolvConf: ""
authentication: {x509: {clientCAFile: $cluster/pki/ca.crt}}
authorization: {mode: AlwaysAllow}
podLogsDir: $cluster/log/pods
# Deliver a new Secret sooner than after the usual minute.
syncFrequency: 10s
# Leave the machine's cgroups and limits alone.
cgroupsPerQOS: false
enforceNodeAllocatable: []
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
# Run on any machine, even one with swap or an almost full disk.
failSwapOn: false
localStorageCapacityIsolation: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 1Mi}
END
	start_daemon kubelet unshare --mount --cgroup --propagation unchanged \
		bash -ec "$(declare -f confine_kubelet); confine_kubelet; exec \"\$@\"" bash kubelet \
		--config kubelet.yaml \
		--kubeconfig super-admin.conf \
		--root-dir "$cluster/kubelet" \
		--cert-dir "$cluster/kubelet/pki" \
		--node-ip "$sandbox_address"
}

# confine_kubelet runs in the kubelet's mount namespace.
confine_kubelet() {
	local setting copy controller
	mount --make-rprivate /sys
	mount --make-rprivate /proc

	# The kubelet would change these settings for the whole machine, so it gets copies with the values that it wants.
	for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
		kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
		copy=$(mktemp -p /run)
		echo "${setting#*=}" >"$copy"
		mount --bind "$copy" "/proc/sys/${setting%=*}"
	done

	# With cgroup v1, the kubelet requires controllers that the sandbox lacks, so it gets a read-only view of them.
	[[ ! -f /sys/fs/cgroup/cgroup.controllers ]] || return 0
	for controller in cpu cpuacct cpuset memory; do
		mkdir "/sys/fs/cgroup/$controller"
		mount -t cgroup -o "$controller" cgroup "/sys/fs/cgroup/$controller"
		mount -o remount,bind,ro "/sys/fs/cgroup/$controller"
	done
}

# create_volumes creates two storage classes. Their volumes belong to root, like new disks, and are never reused.
# The kubelet applies fsGroup to those of the default class. It doesn't for the class "shared", as with NFS.
create_volumes() {
	local i
	mkdir -p "$cluster"/volumes/shared "$cluster"/volumes/local-{1..24}/lost+found
	kubectl apply -f - >/dev/null <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: shared}
spec:
  storageClassName: shared
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteMany]
  hostPath: {path: $cluster/volumes/shared}
END

	for i in {1..24}; do
		cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: local-$i}
spec:
  storageClassName: local
  capacity: {storage: 20Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $cluster/volumes/local-$i}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}
END
	done | kubectl apply -f - >/dev/null
}
