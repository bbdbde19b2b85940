#!/bin/sh
set -e
backups=$(mktemp -d)
trap 'rm -r "$backups"' EXIT
send_one() { npx synod work letters --group mailer --count 1 -- sh -c 'echo "sent $(cat)"'; }

printf 'first\nsecond\nthird\n' | npx synod produce letters
send_one
npx synod backup create "$backups"

npx synod topic delete letters --yes

npx synod backup restore "$backups" --topics letters
send_one
npx synod topic delete letters --yes
