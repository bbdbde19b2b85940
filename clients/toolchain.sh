#!/bin/sh
# `toolchain.sh python|go|java` makes sure that the tools of a language are here, installing Debian's packages if permitted.
# Otherwise it says how to get them, and exits with 69.
set -eu
cd "$(dirname "$0")/$1"
case "$1" in
python)
  needs='Python 3.11 or later, with venv' packages='python3-venv'
  is_here() { python3 -c 'import sys, ensurepip; sys.exit(sys.version_info < (3, 11))'; }
  ;;
go)
  # From 1.21 on, Go downloads the version that go.mod names. Debian 12 has an older one.
  needs='Go 1.21 or later (https://go.dev/dl)' packages='golang-go'
  is_here() { [ "$(go env GOVERSION | sed 's/^go1\.\([0-9]*\).*/\1/')" -ge 21 ]; }
  ;;
java)
  needs='a JDK, 17 or later, and Maven' packages='default-jdk-headless maven'
  is_here() { command -v mvn && [ "$(javac -version 2>&1 | sed -n 's/^javac \([0-9]*\).*/\1/p')" -ge 17 ]; }
  ;;
esac

is_here >/dev/null 2>&1 && exit
if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
  # shellcheck disable=SC2086
  { apt-get update -qq && apt-get install -qq -y --no-install-recommends $packages; } >&2 || true
fi
is_here >/dev/null 2>&1 && exit
echo "It needs $needs. On Debian 13: apt-get install $packages." >&2
exit 69
