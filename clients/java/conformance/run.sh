#!/bin/sh
client="$(cd "$(dirname "$0")/.." && pwd)"
classes="$client/.cache/*"
# Workers and callers show that OpenTelemetry is optional.
[ "$1" = worker ] || [ "$1" = caller ] || classes="$classes:$client/.cache/tracing/*"
if [ "$1" = program ]; then
  # No program needs the public CAs, which take long to parse.
  set -- -Djavax.net.ssl.trustStore=NONE --source 17 "$2"
else
  set -- dev.synod.conformance.Main "$@"
fi
# The JVM's own warnings would otherwise go to standard output, which the runner reads.
exec java @"$client/.mvn/jvm.config" -Xlog:disable -Xlog:all=warning:stderr -XX:SharedArchiveFile="$client/.cache/classes.jsa" \
  -cp "$classes" "$@"
