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
PYTHONUNBUFFERED=1 exec "$here/../.cache/venv/bin/python" "$program" "$@"
