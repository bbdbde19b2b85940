#!/bin/sh
built=$(dirname "$0")/../.cache
if [ "$1" = program ]; then
  set -- --source 17 "$2"
else
  set -- dev.synod.conformance.Main "$@"
fi
# These options shorten the start, because the group cases run many short-lived workers.
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$built/test-classes:$built/*" "$@"
