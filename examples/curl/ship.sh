#!/bin/sh
# ship.sh FILE: stores each line of a file of any size in the topic `logs`. A second run within ten minutes stores nothing twice.
set -eu
file=${1:?Name a file, as in: ship.sh /var/log/app.log}
topic=http://localhost:8080/v1/topics/logs
curl -sS --fail -o /dev/null -X PUT "$topic"
parts=$(mktemp -d)
trap 'rm -r "$parts"' EXIT
# A request takes 10 MiB, so lines may have 1 KiB on average.
split -a 6 -l 10000 "$file" "$parts/"
name=$(cksum < "$file" | tr ' ' -)
for part in "$parts"/*; do
  [ -e "$part" ] || break
  gzip < "$part" | curl -sS --fail-with-body --retry 9 --data-binary @- \
    -H 'Content-Encoding: gzip' -H "Idempotency-Key: $name-${part##*/}" "$topic/lines?partition=0"
  echo
done
