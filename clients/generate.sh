#!/bin/sh
# Generates the typed APIs that are checked in from openapi/openapi.yaml: clients/generate.sh [--check] [typescript] [tools] [go]
# --check changes nothing, and fails if a file is out of date. Python and Java generate theirs when their package is built.
set -eu
cd "$(dirname "$0")"

is_check=false
if [ "${1-}" = --check ]; then
  is_check=true
  shift
fi
[ $# -gt 0 ] || set -- typescript tools go

fresh=$(mktemp)
trap 'rm "$fresh"' EXIT
status=0
for language in "$@"; do
  document=$PWD/../openapi/openapi.yaml
  case "$language" in
  typescript | tools)
    file=typescript/src/generated/schema.ts
    # Only the synod command and the console use these types, so the client's package leaves them out.
    if [ "$language" = tools ]; then file=typescript/src/generated/tools.ts document=$PWD/../openapi/tools.yaml; fi
    generator=typescript/tools/node_modules/.bin/openapi-typescript
    [ -x "$generator" ] || npm ci --silent --prefix typescript/tools
    "$generator" "$document" --default-non-nullable=false >"$fresh"
    ;;
  go)
    file=go/generated/synod.go
    sh toolchain.sh go
    # The version pins the generator and, by its go.mod, all that it is built from.
    go run -C go github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.8.2 -config tools/generator.yaml "$document" >"$fresh"
    ;;
  *)
    echo 'Usage: clients/generate.sh [--check] [typescript] [tools] [go]' >&2
    exit 2
    ;;
  esac
  if cmp -s "$fresh" "$file"; then
    echo "clients/$file is up to date."
  elif $is_check; then
    echo "clients/$file differs from openapi/${document##*/}. Run clients/generate.sh $language." >&2
    status=1
  else
    cat "$fresh" >"$file"
    echo "Wrote clients/$file."
  fi
done
exit $status
