# Without ignore_not_implemented, ogen fails instead of skipping an operation.
generator:
  features:
    disable_all: true
    enable: [paths/client]
