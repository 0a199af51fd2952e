name: test

on:
  push:
  pull_request:
  schedule:
    - cron: "17 4 * * 1" # with the newest dependencies
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # a test builds the last release from the history
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - uses: mamba-org/setup-micromamba@v2
      - name: Take the newest dependencies
        if: github.event_name == 'schedule'
        run: |
          # The nested modules import this one. Point them at a copy, so their versions stay pinned.
          cp -R . "$RUNNER_TEMP/pinned"
          for module in api/apitest/vaultclient scripts/interop.d/go; do
            go -C "$module" mod edit -replace "github.com/signet-kms/signet=$RUNNER_TEMP/pinned"
          done
          go get -u -t ./... && go mod tidy
      - run: .ci/run
        env: # every test, and all of them with the race detector
          SIGNET_TEST_LONG: ${{ github.event_name == 'schedule' && '1' || '' }}
          RAPID_SEED: ${{ github.event_name == 'schedule' && github.run_id || '1' }}

  libcrypto: # every test on the build of the Debian package
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run
        env:
          SIGNET_TEST_LIBCRYPTO: "1"

  macos:
    runs-on: macos-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: go vet ./...
      - run: ./scripts/quickstart --once

  windows:
    runs-on: windows-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: go vet ./cmd/signet/... ./client/...
      - run: go run ./cmd/signet version

  vulnerabilities:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: go tool govulncheck ./...
