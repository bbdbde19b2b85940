#!/bin/sh
# `venv.sh NAME REQUIREMENTS` creates a virtual environment in .cache if needed, and prints its folder.
set -eu
python_folder=$(cd "$(dirname "$0")/.." && pwd)
folder="$python_folder/.cache/$1"
sh "$python_folder/../toolchain.sh" python
if ! cmp -s "$2" "$folder/installed.txt"; then
  rm -rf "$folder"
  mkdir -p "$folder"
  python3 -m venv "$folder"
  "$folder/bin/python" -m pip install --quiet --disable-pip-version-check --no-deps --requirement "$2" >&2
  "$folder/bin/python" -m pip check --quiet --disable-pip-version-check >&2
  cp "$2" "$folder/installed.txt"
fi
echo "$folder"
