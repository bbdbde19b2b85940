#!/bin/sh
# See clients/CONFORMANCE.md. go.sum pins what is downloaded.
set -eu
cd "$(dirname "$0")/.."
sh ../toolchain.sh go
mkdir -p .cache
go build -C conformance -mod=readonly -ldflags='-s -w' -o ../.cache/conformance .
