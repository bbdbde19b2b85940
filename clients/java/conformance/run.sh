#!/bin/sh
client=$(dirname "$0")/..
# These options shorten the start, because the group cases run many short-lived workers.
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
  -cp "$client/target/classes:$client/target/test-classes:$(cat "$client/target/classpath")" \
  dev.synod.conformance.Main "$@"
