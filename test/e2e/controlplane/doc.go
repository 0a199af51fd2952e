// Package controlplane follows docs/operate/control-plane.md with signet-kube, three Signet nodes, kubeadm,
// kubectl, kube-apiserver and etcd. It has only tests.
package controlplane
