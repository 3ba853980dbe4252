name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: gcc:16-bookworm # Debian 12
      # Some suites mount small file systems and create network namespaces. Without privileges, they skip those cases.
      options: --init --privileged
    steps:
      - name: Install git and make
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git make
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade suites and the linters need the history.
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - name: Run all tests
        run: .ci/run
      - name: Keep the logs of failed tests
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failed-tests
          path: build/log/failed
