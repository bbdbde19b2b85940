#!/bin/sh
# See clients/CONFORMANCE.md. The cases use the jar. They get a copy, because check.sh may build while they run.
set -eu
cd "$(dirname "$0")/.."
sh ../toolchain.sh java
rm -rf .cache
mvn -B -q package -DskipTests dependency:copy-dependencies -DoutputDirectory=.cache
mkdir .cache/tracing
mv .cache/opentelemetry-*.jar .cache/tracing
cp target/synod-client-*.jar .cache
jar --create --file .cache/conformance.jar -C target/test-classes .
# The cases start more than a hundred JVMs, which map this archive instead of loading and verifying each class.
java @.mvn/jvm.config -Xlog:disable -XX:ArchiveClassesAtExit=.cache/classes.jsa -cp "$PWD/.cache/*" --source 17 tools/WarmUp.java
