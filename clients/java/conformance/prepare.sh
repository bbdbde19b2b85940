#!/bin/sh
# See clients/CONFORMANCE.md. The cases use the jar. They get a copy, because check.sh may build while they run.
set -eu
cd "$(dirname "$0")/.."
sh ../toolchain.sh java
rm -rf .cache
mvn -B -q package -DskipTests dependency:copy-dependencies -DoutputDirectory=.cache
cp -R target/synod-client-*.jar target/test-classes .cache
