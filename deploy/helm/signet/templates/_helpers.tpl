{{/* The labels of all objects, and the selector of the Pods. */}}
{{- define "signet.labels" -}}
{{ dict "app.kubernetes.io/name" "signet" "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- end }}

{{/* The domain of the Pods' names. The resolver's search list adds that of the Kubernetes cluster. */}}
{{- define "signet.domain" -}}
{{ .Release.Name }}-internal.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "signet.tlsSecret" -}}
{{ .Values.tls.secret | default (print .Release.Name "-tls") }}
{{- end }}

{{/* The server's file, which is the same for all Pods. */}}
{{- define "signet.config" -}}
{{- $domain := include "signet.domain" . }}
{{- $peers := list }}
{{- range until 3 }}
  {{- $peers = append $peers (dict
    "leader_api_addr" (printf "https://%s-%d.%s:8200" $.Release.Name . $domain)
    "leader_ca_cert_file" "/etc/signet/tls/ca.crt"
    "join_token_file" "/etc/signet/join/token") }}
{{- end }}

{{- /* Both directories are below the roots of their volumes, which belong to root. */}}
{{- $own := dict
  "node_id" "${POD_NAME}"
  "api_addr" (printf "https://${POD_NAME}.%s:8200" $domain)
  "cluster_addr" (printf "https://${POD_NAME}.%s:8201" $domain)
  "data_dir" "/var/lib/signet/data"
  "audit" (dict "path" "/var/log/signet/audit")
  "raft" (dict "retry_join" $peers)
  "listener" (dict "tcp" (dict
    "address" "0.0.0.0:8200"
    "cluster_address" "0.0.0.0:8201"
    "tls_cert_file" "/etc/signet/tls/tls.crt"
    "tls_key_file" "/etc/signet/tls/tls.key")) }}
{{- /* Each release has its own directory, because a leader takes the newest file there for its last backup. */}}
{{- if .Values.backupClaim }}
  {{- $_ := set $own "snapshots" (dict "directory" (print "/var/backups/" .Release.Name)) }}
{{- end }}
{{- include "signet.refuseOverrides" (list "config" $own .Values.config) }}

{{- $keep := printf "%dMiB" (mul 768 (trimSuffix "Gi" .Values.storage.audit)) }}
{{- $config := mergeOverwrite (dict "audit" (dict "keep_size" $keep)) (deepCopy .Values.config) $own }}

{{- /* Seals in config.seal stay, for a move from one key to another. */}}
{{- $seals := list }}
{{- with .Values.seal.cloudKey }}
  {{- $seals = append $seals (list "cloud" .) }}
{{- end }}
{{- with .Values.seal.pkcs11 }}
  {{- $seals = append $seals (list "pkcs11" "--module" .module "--token" .token "--key" .key "--pin-file" "/etc/signet/pin/pin") }}
{{- end }}
{{- range $seals }}
  {{- $program := print "/usr/bin/signet-seal-" (first .) }}
  {{- $seal := dict "exec" (dict "name" (first .) "wrap" (concat (list $program "wrap") (rest .)) "unwrap" (concat (list $program "unwrap") (rest .))) }}
  {{- $others := $config.seal | default list }}
  {{- $_ := set $config "seal" (append (kindIs "slice" $others | ternary $others (list $others)) $seal) }}
{{- end }}
{{- toPrettyJson $config }}
{{- end }}

{{/* Takes a path, the chart's settings and the user's, and fails if the user's would be lost. */}}
{{- define "signet.refuseOverrides" -}}
{{- $path := index . 0 }}
{{- $theirs := index . 2 }}
{{- range $name, $value := index . 1 }}
  {{- if not (hasKey $theirs $name) }}
  {{- else if not (kindIs "map" $value) }}
    {{- fail (printf "%s.%s is set by the chart; remove it" $path $name) }}
  {{- else if not (kindIs "map" (get $theirs $name)) }}
    {{- fail (printf "%s.%s must be a map" $path $name) }}
  {{- else }}
    {{- include "signet.refuseOverrides" (list (print $path "." $name) $value (get $theirs $name)) }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
Fails if the Pods can't all mount the backup claim, which would leave some of them unable to start.
The claim can't be checked if it doesn't exist yet, or if Helm runs without a cluster.
*/}}
{{- define "signet.checkBackupClaim" -}}
{{- with .Values.backupClaim }}
  {{- $modes := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace . | dig "spec" "accessModes" list }}
  {{- $sharedByMachines := has "ReadWriteMany" $modes }}
  {{- $sharedOnOneMachine := and (has "ReadWriteOnce" $modes) (not $.Values.onePodPerMachine) }}
  {{- if and $modes (not $sharedByMachines) (not $sharedOnOneMachine) }}
    {{- fail (printf "backupClaim: the Pods can't all write to %q, because its access mode is %s; use a claim with ReadWriteMany" . (join ", " $modes)) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Fails if an extra volume has the name of one of the chart's, because Kubernetes may silently use the wrong one. */}}
{{- define "signet.checkExtraVolumes" -}}
{{- range .Values.extraVolumes }}
  {{- if regexMatch "^(data|audit|backups|config|tls|join|pin|secret-[0-9]+)$" .name }}
    {{- fail (printf "extraVolumes: the chart has its own volume named %q; choose another name" .name) }}
  {{- end }}
{{- end }}
{{- end }}
