#!/bin/sh
# Schedules three mails, cancels one, and prints the others when they are due.
set -eu
topic=http://localhost:8080/v1/topics/greetings
send() { curl -sS --fail-with-body --retry 9 "$@" && echo; }
send -o /dev/null -X PUT -d '{"partitions":1}' "$topic"

# With an idempotency key, a retry cannot schedule the record twice.
send -H "Idempotency-Key: $(date +%s)-$$" -d '{"to":"ada"}' "$topic/records?delay=2s"
send -X PUT -d '{"delay":"1h","value":{"to":"bob"}}' "$topic/schedules/cart-bob"
send -X PUT -d '{"cron":"* * * * *","value":{"to":"everyone"}}' "$topic/schedules/each-minute"
send -X DELETE "$topic/schedules/cart-bob"

echo "Waiting. To end the recurring one: curl -X DELETE $topic/schedules/each-minute"
curl -sS --no-buffer "$topic/stream?from=earliest"
