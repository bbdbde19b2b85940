#!/bin/sh
# Prints the path of Chromium, installing Debian's package if permitted. Exits with 69 if it is unavailable.
# With --shell, it prefers the headless shell, in which test/system/browser needs much less CPU time.
set -eu
install() {
  if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    { apt-get update -qq && apt-get install -qq -y --no-install-recommends "$1"; } >&2 || true
  fi
}
if [ "${1:-}" = --shell ]; then
  command -v chromium-headless-shell >/dev/null || install chromium-headless-shell
  command -v chromium-headless-shell && exit
fi
find_it() { command -v chromium || command -v chromium-browser || command -v google-chrome; }
find_it >/dev/null || install chromium
find_it || { echo 'It needs Chromium; on Debian: apt-get install chromium.'; exit 69; }
