#!/bin/sh
# Installs one older release of a client into FOLDER. Exits with 69 if a tool is missing.
#   install.sh FOLDER python PYTHON PACKAGE==VERSION...
#   install.sh FOLDER java VERSION
#   install.sh FOLDER go
set -eu
here=$(cd "$(dirname "$0")" && pwd) folder=$1 kind=$2
shift 2
sources=$({
  echo "$@"
  case $kind in
    java) cat "$here/Client.java" ;;
    go) cat "$here/go.mod" "$here/../go/main.go" ;;
  esac
} | cksum)
[ "$sources" = "$(cat "$folder/installed.txt" 2>/dev/null)" ] && exit 0
need() { command -v "$1" >/dev/null || { echo "It needs $1 on the PATH."; exit 69; }; }
rm -rf "$folder"
mkdir -p "$folder"
case $kind in
  python)
    python=$1
    shift
    "$python" -m pip install --quiet --disable-pip-version-check --root-user-action ignore --no-compile --no-deps \
      --only-binary :all: --target "$folder" "$@" >&2
    ;;
  java)
    need mvn
    need javac
    for jar in "org.apache.kafka:kafka-clients:$1" org.slf4j:slf4j-api:1.7.36 org.slf4j:slf4j-simple:1.7.36; do
      mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy -Dartifact="$jar" -DoutputDirectory="$folder" >&2
    done
    javac -proc:none -cp "$folder/*" -d "$folder" "$here/Client.java" >&2
    ;;
  go)
    need go
    # These releases of sarama had another owner.
    sed 's|github.com/IBM/|github.com/Shopify/|' "$here/../go/main.go" >"$folder/main.go"
    cp "$here/go.mod" "$here/go.sum" "$folder"
    (cd "$folder" && go build -buildvcs=false -o client . >&2)
    ;;
esac
echo "$sources" >"$folder/installed.txt"
