# Add these settings to your kubeadm configuration. See ../../operate/control-plane.md.
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
patches: {directory: /etc/kubernetes/patches}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
apiServer:
  extraArgs:
    - {name: service-account-signing-endpoint, value: /run/signet-kube/signer.sock}
    - {name: encryption-provider-config, value: /etc/kubernetes/encryption/encryption.yaml}
    - {name: encryption-provider-config-automatic-reload, value: "true"}
  extraVolumes:
    - {name: signet-kube, hostPath: /run/signet-kube, mountPath: /run/signet-kube, readOnly: true, pathType: DirectoryOrCreate}
    - {name: encryption, hostPath: /etc/kubernetes/encryption, mountPath: /etc/kubernetes/encryption, readOnly: true, pathType: Directory}
