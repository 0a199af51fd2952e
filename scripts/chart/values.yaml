# See docs/kubernetes.md.

# The image that you built from the release's Containerfile, with its tag or digest. Required.
image: ""
imagePullSecrets: [] # names

tls:
  # The Secret with tls.crt, tls.key and ca.crt. The default is RELEASE-tls.
  secret: ""
  # With {kind: ClusterIssuer, name: NAME}, cert-manager writes that Secret. The issuer must supply ca.crt.
  issuerRef: {}
  # Further names in cert-manager's certificate.
  dnsNames: []

# Auto-unseal. Without it, every Pod waits for shares after each start.
seal:
  # The key for signet-seal-cloud.
  cloudKey: ""
  # For signet-seal-pkcs11: module, token, key, and pinSecret, a Secret with the key "pin".
  pkcs11: {}

# The volumes of each Pod. Kubernetes allows no change after the installation.
storage:
  class: ""
  data: 10Gi
  # The oldest records are pruned when the log takes three quarters of this.
  audit: 20Gi

# Further settings of the server's file, in its JSON form, such as {log_level: debug}.
config: {}
# Further variables, as in a container's env.
env: []
# Names of Secrets to mount at /etc/signet/secrets/NAME.
secrets: []

# Lets the nodes review the tokens of this Kubernetes cluster, for Kubernetes logins.
kubernetesAuth: false

monitoring:
  # Makes a ServiceMonitor. It needs tokenSecret, or config.unauthenticated_metrics.
  serviceMonitor: false
  # A Secret whose key "token" may read sys/metrics.
  tokenSecret: ""
  # Makes a PrometheusRule. One serves all Signet clusters of a Prometheus.
  rules: false
  # The labels by which your Prometheus selects both.
  labels: {}

# With false, Pods may share a machine, whose loss then stops the cluster. For trials.
onePodPerMachine: true
nodeSelector: {}
tolerations: []
resources:
  requests: {cpu: 500m, memory: 512Mi}
podLabels: {}
podAnnotations: {}
serviceAccountAnnotations: {}
