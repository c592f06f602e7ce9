name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # A test builds the last release from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      # The hosts lab needs root. With CI=true the tests install their packages, and a skipped test fails.
      - run: sudo env "PATH=$PATH" CI=true .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-artefacts
          path: test-artefacts
          if-no-files-found: ignore
