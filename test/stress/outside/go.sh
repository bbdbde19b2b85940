#!/bin/sh
# go.sh PACKAGE@VERSION PROGRAM: builds a Go program at the path PROGRAM, unless it is there. Exits with 69 without Go.
set -eu
[ -x "$2" ] && exit 0
command -v go >/dev/null || { echo 'It needs Go on the PATH.'; exit 69; }
GOBIN=$(dirname "$2") go install "$1" >&2
