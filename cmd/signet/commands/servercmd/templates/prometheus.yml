# Prometheus looks for the files below in the directory of its configuration.
rule_files: [rules.yml]
scrape_configs:
  - job_name: signet
    scrape_interval: 15s
    scheme: https
    params:
      legacy: ["false"]
    authorization:
      credentials_file: signet.token
{{- if .HasCA}}
    tls_config:
      ca_file: ca.crt
{{- end}}
    static_configs:
      - targets:
{{- range .Targets}}
          - {{printf "%q" .}}
{{- end}}
