#!/bin/sh
program=main
[ "$1" = worker ] && program=worker
exec node "$(dirname "$0")/../../../dist/clients/typescript/conformance/$program.js" "$@"
