#!/bin/sh
# Checks the generated code, and builds the package. The linter and the unit tests run with those of the broker.
set -eu
cd "$(dirname "$0")"
../generate.sh --check typescript
npm run --silent build
