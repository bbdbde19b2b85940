#!/bin/sh
# install.sh FOLDER: copies the jar of OpenAPI Generator to FOLDER. Exits with 69 without Java or Maven.
set -eu
folder=$1 version=7.25.0
if ! { command -v javac && command -v mvn; } >/dev/null; then
  echo 'It needs Java 17 or later and Maven; on Debian: apt-get install default-jdk-headless maven.'
  exit 69
fi
[ "$version" = "$(cat "$folder/installed.txt" 2>/dev/null)" ] && exit 0
rm -rf "$folder"
mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy -Dmdep.stripVersion \
  -Dartifact="org.openapitools:openapi-generator-cli:$version" -DoutputDirectory="$folder" >&2
echo "$version" >"$folder/installed.txt"
