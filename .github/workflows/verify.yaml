# Runs each suite of npm run verify in its own job, because together they would exceed the time limit of one.
name: verify
on:
  schedule:
    - cron: '17 2 * * 6'
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version-file: package.json
          package-manager-cache: false
      - run: node scripts/ready.ts
      - id: list
        run: echo "suites=$(npm run --silent verify -- --list)" >> "$GITHUB_OUTPUT"
  suite:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    env:
      SUITE: ${{ matrix.suite }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          # The upgrade tests build earlier releases.
          fetch-depth: 0
      - uses: ./.github/actions/setup
      - run: sudo --preserve-env=ETCD_OPERATOR_CACHE env "PATH=$PATH" npm run verify -- "$SUITE"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: verify-${{ matrix.suite }}
          path: build/verify
          overwrite: true
  quickstart:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      - uses: ./.github/actions/setup
      - run: node scripts/ready.ts
      # The runner's image has Docker, kind, kubectl and Helm.
      - run: node test/tools/verify/quickstart.ts > "$RUNNER_TEMP/quickstart.sh"
      - run: bash -ex "$RUNNER_TEMP/quickstart.sh"
