# Every check is in .ci/run, so that it also runs on a laptop.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    # This image has Chrome, Python, Go, Java and Maven.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          # The script looks at the history to see what has changed.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: '20.19'
          cache: npm
      - if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: bash .ci/run
      - if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: bash .ci/run --all
