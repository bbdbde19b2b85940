#!/bin/sh
set -e
folder=$(mktemp -d)
backups=$folder/backups
trap 'rm -r "$folder"' EXIT
send_one() {
  group=http://localhost:8080/v1/topics/letters/groups/mailer
  delivery=$(curl -sS --fail -X POST -o "$folder/letter" -w '%header{synod-delivery}' "$group/next?mode=queue&from=earliest&wait=20s")
  echo "sent $(cat "$folder/letter")"
  curl -sS --fail -o /dev/null -d "{\"delivery\":\"$delivery\",\"rest\":\"done\"}" "$group/settle"
}

printf 'first\nsecond\nthird\n' | npx synod produce letters
send_one
npx synod backup create "$backups"

npx synod topic delete letters --yes

npx synod backup restore "$backups" --topics letters
send_one
npx synod topic delete letters --yes
