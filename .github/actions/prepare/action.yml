name: prepare
description: Prepares an Ubuntu runner for .ci/run.

runs:
  using: composite
  steps:
    - name: Free disk space # GitHub promises 14 GB, which Go's caches and the test programs exceed
      shell: bash
      run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /usr/share/swift
    - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
      with:
        go-version: 1.26.x
        check-latest: true
        cache: false # these builds would fill the repository's cache
    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
