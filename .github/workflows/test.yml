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
  lint:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0 # the history shows which files are new
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
          check-latest: true
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - name: Install the linters
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends cppcheck shellcheck rubocop default-jdk-headless \
            libgoogle-gson-java
          micromamba create --yes --prefix "$RUNNER_TEMP/linters" --override-channels --channel conda-forge \
            --file scripts/support/lint/requirements.txt
          echo "$RUNNER_TEMP/linters/bin" >>"$GITHUB_PATH"
      - run: ./scripts/lint --fast
      - run: ./scripts/lint --go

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
    needs: lint
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0 # a test builds the last release from the history
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
          check-latest: true
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - name: Take the newest dependencies
        if: github.event_name == 'schedule'
        run: |
          # Some nested modules import this one. Point them at a copy, so their versions stay pinned.
          cp -R . "$RUNNER_TEMP/pinned"
          git grep -l 'github.com/signet-kms/signet =>' -- '*/go.mod' | while read -r file; do
            go mod edit -replace "github.com/signet-kms/signet=$RUNNER_TEMP/pinned" "$file"
          done
          go get -u -t ./...
          go mod tidy
      - run: .ci/run
        env: # every test, and all of them with the race detector
          SIGNET_TEST_LONG: ${{ github.event_name == 'schedule' && '1' || '' }}
          RAPID_SEED: ${{ github.event_name == 'schedule' && github.run_id || '1' }}

  libcrypto: # every test on the build of the Debian package
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    needs: lint
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
          check-latest: true
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - run: .ci/run
        env:
          SIGNET_TEST_LIBCRYPTO: "1"

  containers: # the image, the Compose file, and the chart on a real kubelet
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    needs: lint
    runs-on: ubuntu-latest
    timeout-minutes: 90
    env:
      PREVIOUS_RELEASE: "8cdd035e" # 0.8.0
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0 # the upgrade starts from a release in the history
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
          check-latest: true
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - name: Install the programs # the runner has Docker, Compose, containerd, and runc
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends containernetworking-plugins debian-archive-keyring \
            debootstrap dpkg-dev libp11-kit-dev
          micromamba create --yes --prefix "$RUNNER_TEMP/kubernetes" --override-channels --channel conda-forge \
            kubernetes=1.34 etcd coredns kubernetes-helm
          echo "$RUNNER_TEMP/kubernetes/bin" >>"$GITHUB_PATH"
      - name: Build the previous release
        run: |
          git clone --quiet . "$RUNNER_TEMP/source"
          git -C "$RUNNER_TEMP/source" checkout --quiet "$PREVIOUS_RELEASE"
          "$RUNNER_TEMP/source/scripts/release" --platform linux/amd64 "$RUNNER_TEMP/previous"
      - run: sudo env "PATH=$PATH" test/containers/run --previous "$RUNNER_TEMP/previous" "$RUNNER_TEMP/containers"

  go-generators: # clients that oapi-codegen and ogen generate from the OpenAPI document
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
          check-latest: true
      - run: ./scripts/openapi --go

  windows:
    runs-on: windows-latest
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
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: 1.26.x
          check-latest: true
      - run: go tool -modfile=scripts/support/lint/go.mod govulncheck ./...
