#!/bin/sh
# See clients/CONFORMANCE.md. The cases use the built package, and the versions of its dependencies that requirements.txt pins.
set -eu
cd "$(dirname "$0")/.."
venv=$(sh tools/venv.sh conformance conformance/requirements.txt)
"$venv/bin/python" -m pip install --quiet --disable-pip-version-check --no-deps --force-reinstall .
