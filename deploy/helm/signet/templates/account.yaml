apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ include "signet.labels" . }}
  annotations: {{ toJson .Values.serviceAccountAnnotations }}
{{- if .Values.kubernetesAuth }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "{{ .Release.Namespace }}:{{ .Release.Name }}:auth-delegator"
  labels: {{ include "signet.labels" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:auth-delegator"}
subjects:
  - {kind: ServiceAccount, name: {{ quote .Release.Name }}, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
