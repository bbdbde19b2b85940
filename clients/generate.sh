#!/bin/sh
# Generates the clients' typed APIs from openapi/openapi.yaml, by default for all languages:
# clients/generate.sh [--check] [typescript|python|go|java …]
# --check changes nothing, and fails if the committed code is out of date.
#
# Each clients/LANGUAGE/generate.sh writes its code to a given folder; with `--into`, it prints where that code belongs.
# It exits with 69 if a required tool is missing. That is an error only if the language was requested.
set -eu
clients=$(cd "$(dirname "$0")" && pwd)
root=$(dirname "$clients")
missing=69

is_check=false
if [ "${1-}" = --check ]; then
  is_check=true
  shift
fi
is_named=true
if [ $# -eq 0 ]; then
  is_named=false
  set -- typescript python go java
fi

fresh=$(mktemp -d)
trap 'rm -rf "$fresh"' EXIT
# The clients add credentials themselves. With `security`, the Python generator would demand them even where they are optional.
document="$fresh/openapi.yaml"
awk '/^(      )?security:/ { inside = 1; next } inside && /^ +- / { next } { inside = 0; print }' \
  "$root/openapi/openapi.yaml" >"$document"
failed=false
for language in "$@"; do
  script="$clients/$language/generate.sh"
  if [ ! -f "$script" ]; then
    if $is_named; then
      echo "There is no clients/$language/generate.sh." >&2
      exit 2
    fi
    continue
  fi
  target="$clients/$language/$(sh "$script" --into)"
  made="$fresh/$language"
  mkdir -p "$made"
  status=0
  sh "$script" "$made" "$document" || status=$?
  if [ "$status" -eq "$missing" ] && ! $is_named; then
    echo "clients/$language is left out."
  elif [ "$status" -ne 0 ]; then
    exit "$status"
  elif $is_check; then
    if diff -r -x __pycache__ "$made" "$target" >&2; then
      echo "clients/$language is what openapi/openapi.yaml says."
    else
      echo "clients/$language is not what openapi/openapi.yaml says: run clients/generate.sh $language" >&2
      failed=true
    fi
  else
    rm -rf "$target"
    mkdir -p "$(dirname "$target")"
    cp -R "$made" "$target"
    echo "clients/$language is made."
  fi
done
! $failed
