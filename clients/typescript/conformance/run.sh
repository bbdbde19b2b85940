#!/bin/sh
program=main
options=
case "$1" in
worker) program=worker ;;
# Node 20 has the standard WebSocket only with this option.
caller) program=caller options=--experimental-websocket ;;
esac
exec node $options "$(dirname "$0")/../../../dist/clients/typescript/conformance/$program.js" "$@"
