#!/bin/sh
client=$(dirname "$0")/..
if [ "$1" = program ]; then
  set -- --source 17 "$2"
else
  set -- dev.synod.conformance.Main "$@"
fi
# These options shorten the start, because the group cases run many short-lived workers.
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
  -cp "$client/target/classes:$client/target/test-classes:$(cat "$client/target/classpath")" "$@"
