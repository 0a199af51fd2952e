# A static Pod, for /etc/kubernetes/manifests on each control-plane host. See ../../operate/control-plane.md.
apiVersion: v1
kind: Pod
metadata:
  name: signet-kube
  namespace: kube-system
  labels: {component: signet-kube, tier: control-plane}
spec:
  # The Pod network and the cluster's DNS need the API server, which needs this Pod.
  hostNetwork: true
  dnsPolicy: Default
  priorityClassName: system-node-critical
  priority: 2000001000
  securityContext:
    runAsUser: 0 # the owner of the host's directories
    runAsGroup: 0
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: signet-kube
      image: signet # the image that you built, with its tag
      imagePullPolicy: IfNotPresent
      command:
        - /usr/bin/signet-kube
        - --signing-key=kube-sa
        - --encryption-key=kube-secrets
        - --role-id-file=/etc/signet-kube/role-id
        - --secret-id-file=/etc/signet-kube/secret-id
      env:
        - name: SIGNET_ADDR
          value: https://signet1.example:8200,https://signet2.example:8200,https://signet3.example:8200
        - name: SIGNET_CACERT
          value: /etc/signet-kube/ca.crt
      livenessProbe:
        httpGet: {host: 127.0.0.1, port: 8210, path: /livez}
        timeoutSeconds: 15
        failureThreshold: 8
      readinessProbe:
        httpGet: {host: 127.0.0.1, port: 8210, path: /readyz}
        timeoutSeconds: 15
      resources:
        requests: {cpu: 50m, memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: config, mountPath: /etc/signet-kube, readOnly: true}
        - {name: sockets, mountPath: /run/signet-kube}
        - {name: state, mountPath: /var/lib/signet-kube}
  volumes:
    - {name: config, hostPath: {path: /etc/signet-kube, type: Directory}}
    - {name: sockets, hostPath: {path: /run/signet-kube, type: DirectoryOrCreate}}
    - {name: state, hostPath: {path: /var/lib/signet-kube, type: DirectoryOrCreate}}
