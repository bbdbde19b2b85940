#!/bin/sh
# Creates a virtual environment with requirements.txt in .cache if needed, and prints its folder.
set -eu
python_folder=$(cd "$(dirname "$0")/.." && pwd)
folder="$python_folder/.cache/venv"
requirements="$python_folder/tools/requirements.txt"
sh "$python_folder/../toolchain.sh" python
if ! cmp -s "$requirements" "$folder/installed.txt"; then
  rm -rf "$folder"
  mkdir -p "$folder"
  python3 -m venv "$folder"
  "$folder/bin/python" -m pip install --quiet --disable-pip-version-check --no-compile --no-deps --requirement "$requirements" >&2
  "$folder/bin/python" -m pip check --quiet --disable-pip-version-check >&2
  cp "$requirements" "$folder/installed.txt"
fi
echo "$folder"
