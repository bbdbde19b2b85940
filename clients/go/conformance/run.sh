#!/bin/sh
client="$(cd "$(dirname "$0")/.." && pwd)"
if [ "$1" = program ]; then
  # `go run` would not pass a signal on. Without symbols, the linker is quicker.
  if ! cmp -s "$2" main.go || [ ! -x main ]; then
    cp "$2" main.go && go build -C "$client/conformance" -ldflags='-s -w' -o "$PWD/main" "$PWD/main.go" || exit
  fi
  exec ./main
fi
exec "$client/.cache/conformance" "$@"
