#!/bin/sh
here=$(cd "$(dirname "$0")" && pwd)
program=$here/main.py
case "$1" in
worker | caller)
  program=$here/$1.py
  shift
  ;;
program)
  program=$2
  shift 2
  ;;
esac
# No case needs the public CAs, and each of some 200 processes would parse them. This folder has none.
unset SSL_CERT_FILE
SSL_CERT_DIR=$here PYTHONUNBUFFERED=1 exec "$here/../.cache/venv/bin/python" "$program" "$@"
