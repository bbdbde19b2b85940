#!/bin/sh
# Prints the path of testssl.sh, installing it if permitted. Exits with 69 if it is unavailable.
set -eu
if ! command -v testssl >/dev/null && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
  { apt-get update -qq && apt-get install -qq -y --no-install-recommends testssl.sh; } >&2 || true
fi
command -v testssl || { echo 'It needs testssl on the PATH; on Debian: apt-get install testssl.sh.'; exit 69; }
