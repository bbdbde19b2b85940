#!/bin/sh
# See clients/CONFORMANCE.md. The cases use the built package, and the versions of its dependencies that tools/requirements.txt pins.
set -eu
cd "$(dirname "$0")/.."
venv=$(sh tools/venv.sh)
# The variable also reaches the installation of the generator, which needs few of its modules.
PIP_COMPILE=0 "$venv/bin/python" -m pip install --quiet --disable-pip-version-check --no-deps --force-reinstall .
# Otherwise every worker would compile the libraries, on a machine that sets PYTHONDONTWRITEBYTECODE. Those left out are
# loaded once, in part, or never.
"$venv/bin/python" -m compileall -q -x 'site-packages/(mypy|pip|setuptools|pkg_resources|pygments|pydantic|synod_client/generated)' "$venv/lib"
