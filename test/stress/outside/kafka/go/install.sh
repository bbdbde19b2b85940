#!/bin/sh
# install.sh FOLDER: builds the client here, and the tests of franz-go, in the versions of go.mod. Exits with 69 without Go.
set -eu
command -v go >/dev/null || { echo 'It needs Go on the PATH.'; exit 69; }
cd "$(dirname "$0")"
sources=$(cat go.mod main.go install.sh | cksum)
[ "$sources" = "$(cat "$1/installed.txt" 2>/dev/null)" ] && exit 0
go build -buildvcs=false -o "$1/client" . >&2
go test -c -o "$1/kgo.test" github.com/twmb/franz-go/pkg/kgo >&2
cat "$(go list -f {{.Dir}} github.com/twmb/franz-go/pkg/kgo)/config.go" >"$1/config.go"
echo "$sources" >"$1/installed.txt"
