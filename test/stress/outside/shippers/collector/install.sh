#!/bin/sh
# install.sh FOLDER: builds the Collector here, in the versions of go.mod. Exits with 69 without Go.
set -eu
command -v go >/dev/null || { echo 'It needs Go on the PATH.'; exit 69; }
cd "$(dirname "$0")"
sources=$(cat go.mod main.go install.sh | cksum)
[ "$sources" = "$(cat "$1/installed.txt" 2>/dev/null)" ] && exit 0
# The build takes minutes, so it leaves out optimizations and debugging information.
go build -buildvcs=false -gcflags='all=-N -l -dwarf=false' -ldflags='-s -w' -o "$1/otelcol" . >&2
echo "$sources" >"$1/installed.txt"
