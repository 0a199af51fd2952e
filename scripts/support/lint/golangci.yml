# scripts/lint applies these rules only to new files.
version: "2"

run:
  relative-path-mode: wd
  allow-parallel-runners: true

linters:
  default: none
  enable: [errcheck, errorlint, forbidigo, ineffassign, lll, misspell]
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

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
