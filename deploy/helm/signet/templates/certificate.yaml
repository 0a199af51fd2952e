{{- if .Values.tls.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ quote .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ include "signet.labels" . }}
spec:
  secretName: {{ include "signet.tlsSecret" . | quote }}
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  usages: [digital signature, server auth]
  ipAddresses: [127.0.0.1]
  dnsNames:
    - {{ .Release.Name }}.{{ .Release.Namespace }}.svc
    - "*.{{ include "signet.domain" . }}"
    {{- range .Values.tls.dnsNames }}
    - {{ quote . }}
    {{- end }}
{{- else if .Values.tls.dnsNames }}
{{- fail "tls.dnsNames has no effect without tls.issuerRef; put the names into your own certificate" }}
{{- end }}
