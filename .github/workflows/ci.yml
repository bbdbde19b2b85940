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
  section:
    name: ${{ matrix.sections }} (Node ${{ matrix.node }})
    strategy:
      fail-fast: false
      matrix:
        # The oldest and the newest supported version.
        node: ['20.19', '26']
        sections: [test work, long, clients, s3 packages]
        # These sections do not depend on the version.
        include:
          - { node: '26', sections: checks api }
          - { node: '26', sections: simulators }
    # This image has Chrome, Python, Go, Java and Maven.
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          # The script looks at the history to see what has changed.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: bash .ci/run ${{ matrix.sections }}

  release-checks:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        sections: [simulators, slow-path fuzz, flips linearizable, outside]
        include:
          # Namespaces and loop devices need root.
          - sections: chaos sweeps
            as: sudo env "PATH=$PATH"
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: '20.19'
          cache: npm
      - run: ${{ matrix.as }} bash .ci/run --all ${{ matrix.sections }}
