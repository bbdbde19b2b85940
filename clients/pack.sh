#!/bin/sh
# `pack.sh typescript|python|go|java` builds the files that a release has for a library, into the current folder.
set -eu
out=$PWD
cd "$(dirname "$0")"
version=$(sed -n 's/^  "version": "\(.*\)",/\1/p' ../package.json)
case "${1-}" in
typescript)
  cd typescript
  rm -rf dist
  mkdir dist
  cp ../../LICENSE dist
  npm pack --loglevel=error --pack-destination "$out"
  ;;
python)
  # The variable reaches the installation of the generator, which needs few of its modules.
  PIP_COMPILE=0 python3 -m pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir "$out" ./python
  ;;
go)
  cd go
  tar -czf "$out/synod-client-go-$version.tgz" --exclude='*_test.go' README.md go.mod go.sum ./*.go generated internal -C ../.. LICENSE
  ;;
java)
  cd java
  mvn -B -q package -Dmaven.test.skip
  cp "target/synod-client-$version.jar" "$out"
  cp pom.xml "$out/synod-client-$version.pom"
  ;;
*)
  echo 'Usage: clients/pack.sh typescript|python|go|java' >&2
  exit 2
  ;;
esac
