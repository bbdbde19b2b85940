#!/bin/sh
# Runs the linter, formatter, type checker and unit tests on the hand-written code.
set -eu
cd "$(dirname "$0")"
venv=$(sh tools/venv.sh)
"$venv/bin/ruff" check .
"$venv/bin/ruff" format --check .
# The examples in docstrings become one function, so that their types are checked too.
{
  printf 'from synod_client import *\nasync def examples(client: SynodClient) -> None:\n'
  sed -En 's/^ +(>>>|\.\.\.) /    /p' src/synod_client/*.py src/synod_client/groups/*.py
} >.cache/docstrings.py
"$venv/bin/mypy" src/synod_client conformance tests .cache/docstrings.py
PYTHONPATH=src "$venv/bin/python" -m unittest discover --start-directory tests
