{{- $labels := include "signet.labels" . -}}
# For clients. Every ready node takes reads and writes.
apiVersion: v1
kind: Service
metadata:
  name: {{ quote .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ $labels }}
spec:
  selector: {{ $labels }}
  ports:
    - {name: api, port: 8200, targetPort: api, appProtocol: https}
---
# Gives each Pod its name, which the nodes need in order to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-internal
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ set (fromJson $labels) "app.kubernetes.io/component" "nodes" | toJson }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports:
    - {name: api, port: 8200, targetPort: api, appProtocol: https}
    - {name: cluster, port: 8201, targetPort: cluster}
