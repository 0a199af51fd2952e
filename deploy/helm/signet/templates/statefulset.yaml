{{- $labels := include "signet.labels" . }}
{{- include "signet.checkBackupClaim" . }}
{{- include "signet.checkExtraVolumes" . }}
{{- $config := include "signet.config" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ quote .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ $labels }}
data:
  signet.json: |
    {{- $config | nindent 4 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ $labels }}
spec:
  replicas: 3
  serviceName: {{ .Release.Name }}-internal
  # No Pod is ready without a majority, so none may wait for another.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: 10
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ merge (fromJson $labels) .Values.podLabels | toJson }}
      # A node reads its file only at the start.
      annotations: {{ merge (dict "checksum/config" (sha256sum $config)) .Values.podAnnotations | toJson }}
    spec:
      serviceAccountName: {{ quote .Release.Name }}
      automountServiceAccountToken: {{ .Values.kubernetesAuth }}
      enableServiceLinks: false
      # 5 seconds of preStop, and the 30 that a node may need to stop.
      terminationGracePeriodSeconds: 35
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Otherwise each start would open all data files to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      imagePullSecrets:
        {{- range .Values.imagePullSecrets }}
        - name: {{ quote . }}
        {{- end }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- if .Values.onePodPerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ $labels }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ $labels }}
      containers:
        - name: signet
          image: {{ required "set image to the Signet image that you built" .Values.image | quote }}
          # There is no command, because that would replace the image's init process.
          args: [server, --config, /etc/signet/config/signet.json]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            # For the command line under kubectl exec.
            - {name: SIGNET_ADDR, value: "https://127.0.0.1:8200"}
            - {name: SIGNET_CACERT, value: /etc/signet/tls/ca.crt}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: api, containerPort: 8200}
            - {name: cluster, containerPort: 8201}
          # A node reads its logs before it listens. It gets an hour for that.
          startupProbe:
            httpGet: {scheme: HTTPS, port: api, path: /v1/sys/seal-status}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1800
          # Not sys/health, which fails without a majority: the survivors would be killed.
          livenessProbe:
            httpGet: {scheme: HTTPS, port: api, path: /v1/sys/seal-status}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # An election must not take all Pods out of the Service.
          readinessProbe:
            httpGet: {scheme: HTTPS, port: api, path: "/v1/sys/health?standbyok=true"}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          # The node serves on until the Service has stopped sending it connections.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          # No subPath: it would hide a renewed certificate and a new join token.
          volumeMounts:
            - {name: data, mountPath: /var/lib/signet}
            - {name: audit, mountPath: /var/log/signet}
            - {name: config, mountPath: /etc/signet/config, readOnly: true}
            - {name: tls, mountPath: /etc/signet/tls, readOnly: true}
            - {name: join, mountPath: /etc/signet/join, readOnly: true}
            {{- if .Values.seal.pkcs11 }}
            - {name: pin, mountPath: /etc/signet/pin, readOnly: true}
            {{- end }}
            {{- range $i, $name := .Values.secrets }}
            - {name: secret-{{ $i }}, mountPath: "/etc/signet/secrets/{{ $name }}", readOnly: true}
            {{- end }}
            {{- if .Values.backupClaim }}
            - {name: backups, mountPath: /var/backups}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      # 288 is 0440: the files belong to root and fsGroup, and the node refuses those that others can read.
      volumes:
        - name: config
          configMap: {name: {{ quote .Release.Name }}, defaultMode: 288}
        - name: tls
          secret: {secretName: {{ include "signet.tlsSecret" . | quote }}, defaultMode: 288}
        # Optional, since init makes the token.
        - name: join
          secret: {secretName: {{ .Release.Name }}-join, defaultMode: 288, optional: true}
        {{- with .Values.seal.pkcs11 }}
        - name: pin
          secret: {secretName: {{ quote .pinSecret }}, defaultMode: 288}
        {{- end }}
        {{- range $i, $name := .Values.secrets }}
        - name: secret-{{ $i }}
          secret: {secretName: {{ quote $name }}, defaultMode: 288}
        {{- end }}
        {{- with .Values.backupClaim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    {{- range $name, $size := pick .Values.storage "data" "audit" }}
    - metadata: {name: {{ $name }}}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.class }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $size }}}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote .Release.Name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ $labels }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $labels }}
