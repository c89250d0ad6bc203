# All tests, and the floors of the benchmarks.
name: nightly
on:
  schedule:
    - cron: '41 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    strategy:
      fail-fast: false
      matrix:
        command:
          - .ci/run --all
          - npm ci && npm run bench:floors
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0 # A test runs the released versions.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3 # .ci/run installs Go with it.
      - name: Enable namespaces and disk faults
        run: |
          sudo apt-get update
          sudo apt-get install -y iproute2 nftables strace
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0 kernel.yama.ptrace_scope=0
      - env:
          COMMAND: ${{ matrix.command }}
        run: |
          sudo chown -R root: .
          sudo env "PATH=$PATH" CI=true sh -c "$COMMAND"
      - if: always() && matrix.command == '.ci/run --all'
        uses: actions/upload-artifact@v7
        with:
          name: tests
          path: .cache/tests.jsonl
          include-hidden-files: true
