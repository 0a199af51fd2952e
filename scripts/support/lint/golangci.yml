# The rules of the Go linters. scripts/lint replaces the placeholder below with a pattern that matches the new files.
version: "2"

run:
  relative-path-mode: gitroot
  allow-parallel-runners: true

linters:
  default: none
  enable: [govet, staticcheck, unused, errcheck, errorlint, forbidigo, ineffassign, lll, misspell]
  settings:
    forbidigo:
      forbid:
        - pattern: ^testing\.Short$
          msg: no script passes -short, so use test/harness/testtier
    lll:
      line-length: 120
      tab-width: 4
    misspell:
      locale: US
    staticcheck:
      # These are the defaults of the staticcheck command.
      checks: [all, -QF*, -SA9003, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -ST1023]
  exclusions:
    generated: disable
    rules:
      # The stricter linters apply only to new files.
      - linters: [errcheck, errorlint, forbidigo, ineffassign, lll, misspell]
        path-except: '@NEW_FILES@'
      # This version of staticcheck doesn't know the embed option of go-json-experiment.
      - linters: [staticcheck]
        text: 'SA5008: .*embed'

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  uniq-by-line: false
