# All logic is in .ci/run and in the npm scripts, so that each step runs on any machine.
name: checks
on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        # The first two give the quick answer.
        parts: [check unit bundles, smoke, e2e, faults, contract, schema golden]
    env:
      PARTS: ${{ matrix.parts }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      - uses: ./.github/actions/setup
        with:
          save-cache: ${{ matrix.parts == 'contract' }}
      # The local cluster needs root.
      - run: xargs sudo --preserve-env=ETCD_OPERATOR_CACHE env "PATH=$PATH" .ci/run <<< "$PARTS"
      # The cache is saved without root.
      - if: matrix.parts == 'contract'
        run: sudo chown -R "$USER" "$ETCD_OPERATOR_CACHE"
  verify:
    if: startsWith(github.ref, 'refs/tags/')
    uses: ./.github/workflows/verify.yaml
  release:
    if: startsWith(github.ref, 'refs/tags/')
    needs: [test, verify]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
      # For keyless signing.
      id-token: write
    env:
      GH_TOKEN: ${{ github.token }}
      PREFIX: ghcr.io/${{ github.repository_owner }}
      IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          pattern: verify-*
          merge-multiple: true
          path: build/verify
      # Compiles Crossplane's CLI if its download fails. A release takes nothing from the cache.
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version-file: package.json
          package-manager-cache: false
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: '1.27'
          cache: false
      - uses: sigstore/cosign-installer@faadad0cce49287aee09b3a48701e75088a2c6ad # v4.0.0
        with:
          cosign-release: v3.0.4
      # The runner has skopeo and kubectl. Both skopeo and cosign read Docker's credentials.
      - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
      - run: npm run release -- --tag "$GITHUB_REF_NAME" --prefix "${PREFIX,,}" --push --sign
      - run: gh release create "$GITHUB_REF_NAME" --prerelease="$IS_PRERELEASE" --notes-file dist/RELEASE_NOTES.md dist/*
