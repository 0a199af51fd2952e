# A patch for /etc/kubernetes/patches. kubeadm always sets these two flags, and kube-apiserver refuses
# them beside a signing endpoint, even if they are empty.
spec:
  containers:
    - name: kube-apiserver
      $deleteFromPrimitiveList/command:
        - --service-account-key-file=/etc/kubernetes/pki/sa.pub
        - --service-account-signing-key-file=/etc/kubernetes/pki/sa.key
