name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

# setup-go's cache key doesn't name the job, so only one job for each system and Go release uses the cache.
jobs:
  quick: # the commands from the README
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
        go: [1.26.x, 1.27.x]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: ${{ matrix.go }}
          check-latest: true
      - run: ./scripts/quickstart --once
      - run: ./scripts/test
      - run: go vet -tags slow ./...

  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0 # the history has the earlier releases, and shows which files are new
      - uses: ./.github/actions/prepare
      - run: .ci/run

  weekly:
    name: weekly (${{ matrix.name }})
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: release check
            command: .ci/run --release-check
          - name: long tests with the newest dependencies
            command: SIGNET_TEST_LONG=1 RAPID_SEED="$GITHUB_RUN_ID" .ci/run
            newest-dependencies: true
          - name: every test with libcrypto
            command: export SIGNET_TEST_LIBCRYPTO=1 && .ci/run && .ci/run --release-check suites recipes
          - name: generated Go clients
            command: ./scripts/openapi --go
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      - name: Take the newest dependencies
        if: matrix.newest-dependencies
        run: |
          # Some nested modules import this one. Point them at a copy, so their versions stay pinned.
          cp -R . "$RUNNER_TEMP/pinned"
          git grep -l 'github.com/signet-kms/signet =>' -- '*/go.mod' | while read -r file; do
            go mod edit -replace "github.com/signet-kms/signet=$RUNNER_TEMP/pinned" "$file"
          done
          go get -u -t ./...
          go mod tidy
      - run: ${{ matrix.command }}

  windows:
    runs-on: windows-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
          check-latest: true
      - run: go vet ./cmd/signet/... ./client/...
      - run: go run ./cmd/signet version

  vulnerabilities:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache: false
      - name: Scan the main module, signet-kube, and the seal programs
        run: |
          go build -C scripts/support/lint -o "$RUNNER_TEMP/" golang.org/x/vuln/cmd/govulncheck
          status=0
          for file in $(git ls-files go.mod 'cmd/*/go.mod'); do
            echo "== $file"
            "$RUNNER_TEMP/govulncheck" -C "$(dirname "$file")" ./... || status=1
          done
          exit "$status"
