# The gate of each commit.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0 # A test runs the released versions.
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3 # .ci/run installs Go with it.
      - name: Allow namespaces and strace for ordinary users
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0 kernel.yama.ptrace_scope=0
      # As root, it installs what it needs, and follows the manual as an ordinary user.
      - run: |
          sudo chown -R root: .
          sudo env "PATH=$PATH" CI=true .ci/run
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: tests
          path: .cache/tests.jsonl
          include-hidden-files: true
