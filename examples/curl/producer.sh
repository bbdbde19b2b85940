#!/bin/sh
topic=http://localhost:8080/v1/topics/purchases
curl -sS --fail -o /dev/null -X PUT -d '{"partitions":3}' "$topic"
for amount in 12 30; do
  # With an idempotency key, a retry cannot store the record twice.
  curl -sS --fail --retry 9 -H "Idempotency-Key: $(date +%s)-$$-$amount" -d "{\"amount\":$amount}" "$topic/records?key=ada"
  echo
done
