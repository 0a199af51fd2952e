# For /etc/kubernetes/encryption on each control-plane host. The first provider writes, and all read.
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
      - identity: {}
      - kms: {apiVersion: v2, name: signet, endpoint: "unix:///run/signet-kube/kms.sock", timeout: 10s}
