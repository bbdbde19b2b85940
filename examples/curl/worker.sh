#!/bin/sh
# Each request reports the outcome of the last record and waits for the next one. It needs curl 7.84 or newer.
next='http://localhost:8080/v1/topics/purchases/groups/billing/next?mode=queue&wait=30s'
record=$(mktemp)
trap 'rm "$record"' EXIT
trap exit INT TERM

bill() { echo "billed $(cat)"; }

id='' outcome=done
while id=$(curl -sS --fail --retry 9 --retry-all-errors -X POST -o "$record" -w '%header{synod-delivery}' "$next&$outcome=$id"); do
  [ -z "$id" ] && continue # no record arrived in 30 s
  bill <"$record" && outcome=done || outcome=failed
done
