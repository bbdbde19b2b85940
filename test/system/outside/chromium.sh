#!/bin/sh
# Prints the path of Chromium, installing Debian's package if permitted. Exits with 69 if it is unavailable.
set -eu
find_it() { command -v chromium || command -v chromium-browser || command -v google-chrome; }
if ! find_it >/dev/null && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
  { apt-get update -qq && apt-get install -qq -y --no-install-recommends chromium; } >&2 || true
fi
find_it || { echo 'It needs Chromium; on Debian: apt-get install chromium.'; exit 69; }
