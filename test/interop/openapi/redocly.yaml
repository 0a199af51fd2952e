extends:
  - recommended-strict
telemetry: "off"
rules:
  # The response "default" describes the errors of every status.
  operation-4xx-response: "off"
  # The paths are Vault's. A mount comes first in some of them, and the server prefers the path with a fixed word there.
  no-ambiguous-paths: "off"
