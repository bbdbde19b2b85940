#!/bin/sh
here=$(cd "$(dirname "$0")" && pwd)
program=main
if [ "$1" = worker ] || [ "$1" = caller ]; then
  program=$1
  shift
fi
PYTHONPATH="$here/../src" PYTHONDONTWRITEBYTECODE=1 exec "$here/../.cache/conformance/bin/python" "$here/$program.py" "$@"
