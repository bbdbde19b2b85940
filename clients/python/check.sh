#!/bin/sh
# Runs the linter, formatter, type checker and unit tests on the hand-written code.
set -eu
cd "$(dirname "$0")"
venv=$(sh tools/venv.sh)
"$venv/bin/ruff" check .
"$venv/bin/ruff" format --check .
"$venv/bin/mypy"
PYTHONPATH=src "$venv/bin/python" -m unittest discover --start-directory tests
