#!/bin/sh
# Runs the unit tests.
set -eu
cd "$(dirname "$0")"
sh ../toolchain.sh java
mvn -B -q test
