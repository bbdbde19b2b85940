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
        # The slow sections switch to the newest Node by themselves.
        node: ['20.19']
        sections: [test work listeners, checks api spec, long, clients, power-cut s3 packages, simulators]
        include:
          - { node: '26', sections: test work }
    # This image has Chrome, Python, Go, Java and Maven.
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - if: contains(matrix.sections, 'spec')
        run: curl -fsSLO --output-dir "$RUNNER_TEMP" https://github.com/tlaplus/tlaplus/releases/download/v1.7.4/tla2tools.jar
      # Namespaces and loop devices need root.
      - run: sudo env "PATH=$PATH" "TLA2TOOLS_JAR=$RUNNER_TEMP/tla2tools.jar" bash .ci/run ${{ matrix.sections }}

  release-checks:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        sections:
          [
            simulators,
            slow-path fuzz,
            flips linearizable planted,
            outside,
            chaos sweeps,
            other-node,
            packages,
          ]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: '20.19'
          cache: npm
      - run: sudo env "PATH=$PATH" bash .ci/run --all ${{ matrix.sections }}
