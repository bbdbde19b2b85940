#!/bin/sh
root="$(cd "$(dirname "$0")/../../.." && pwd)"
program=main
options=
case "$1" in
worker) program=worker ;;
# Node 20 has the standard WebSocket only with this option.
caller) program=caller options=--experimental-websocket ;;
program)
  sed -e "s|'synod-client'|'$root/dist/clients/typescript/src/client.js'|" -e "s|'ws'|'$root/node_modules/ws/wrapper.mjs'|" \
    -e "s|'\(@opentelemetry/.*\)'|'$root/node_modules/\1/build/src/index.js'|" "$2" >main.mjs
  exec node main.mjs
  ;;
esac
exec node $options "$root/dist/clients/typescript/conformance/$program.js" "$@"
