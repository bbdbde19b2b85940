#!/bin/sh
# Checks the generated code and the formatting, and runs vet and the tests that need no brokers.
set -eu
cd "$(dirname "$0")"
../generate.sh --check go
unformatted=$(gofmt -l ./*.go conformance internal ../../examples/go)
if [ -n "$unformatted" ]; then
  echo "gofmt would change: $unformatted" >&2
  exit 1
fi
go vet ./...
go vet -C conformance ./...
go vet -C ../../examples/go ./...
# Otherwise this would analyse all dependencies again, with fewer of the same checks.
go test -vet=off ./...
