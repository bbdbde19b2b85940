#!/bin/sh
# ship.sh FILE [TOPIC]: stores each line of a file of any size. A second run within ten minutes stores nothing twice.
# For another cluster than that of `npm start`, set SYNOD_URL and SYNOD_API_KEY.
set -eu
file=${1:?Name a file, as in: ship.sh /var/log/app.log}
urls=${SYNOD_URL:-http://localhost:8080}
topic=${urls%%,*}/v1/topics/${2:-logs}
send() { curl -sS --fail-with-body --retry 9 ${SYNOD_API_KEY:+--oauth2-bearer "$SYNOD_API_KEY"} "$@"; }
# An API key that may only produce cannot create the topic, which then must exist.
send -X PUT "$topic" >/dev/null 2>&1 || true
parts=$(mktemp -d)
trap 'rm -r "$parts"' EXIT
# A request takes 10 MiB, so lines may have 1 KiB on average.
split -a 6 -l 10000 "$file" "$parts/"
name=$(cksum < "$file" | tr ' ' -)
for part in "$parts"/*; do
  [ -e "$part" ] || break
  gzip < "$part" | send --data-binary @- \
    -H 'Content-Encoding: gzip' -H "Idempotency-Key: $name-${part##*/}" "$topic/lines?partition=0"
  echo
done
