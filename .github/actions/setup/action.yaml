name: setup
description: Gives a runner the disk space, Node.js, Go and the cached binaries that the tests need.
inputs:
  save-cache:
    description: Saves the binaries after the job. A cache cannot be extended, so only the job that needs the most does.
    default: 'false'
runs:
  using: composite
  steps:
    # A runner promises 14 GB, which the local cluster, its binaries and Go's caches can exceed.
    - shell: bash
      run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet
    # The runner's defaults are older.
    - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
      with:
        node-version-file: package.json
        package-manager-cache: false
    - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
      with:
        go-version: '1.27'
        cache: false
    - id: binaries
      shell: bash
      env:
        KEY: binaries-${{ hashFiles('scripts/lib/versions.ts', 'scripts/lib/builds.ts', 'scripts/lib/go/**') }}
      run: |
        echo "ETCD_OPERATOR_CACHE=$RUNNER_TEMP/cache" >> "$GITHUB_ENV"
        echo "key=$KEY" >> "$GITHUB_OUTPUT"
    - if: inputs.save-cache == 'true'
      uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/cache
        key: ${{ steps.binaries.outputs.key }}
        restore-keys: binaries-
    - if: inputs.save-cache != 'true'
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/cache
        key: ${{ steps.binaries.outputs.key }}
        restore-keys: binaries-
