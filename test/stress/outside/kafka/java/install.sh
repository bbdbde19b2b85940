#!/bin/sh
# install.sh FOLDER: copies the jars of pom.xml to FOLDER, and compiles the programs here to FOLDER/classes.
# Exits with 69 without Java or Maven.
set -eu
here=$(dirname "$0") folder=$1
if ! { command -v javac && command -v mvn; } >/dev/null; then
  echo 'It needs Java 17 or later and Maven; on Debian: apt-get install default-jdk-headless maven.'
  exit 69
fi
sources=$(cat "$here/pom.xml" "$here"/*.java | cksum)
[ "$sources" = "$(cat "$folder/installed.txt" 2>/dev/null)" ] && exit 0
rm -rf "$folder"
for jars in kafka connect plugins/debezium flink; do
  mvn -q -B -P "${jars#*/}" -f "$here/pom.xml" org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies \
    -DoutputDirectory="$folder/$jars" >&2
done
javac -proc:none -cp "$folder/kafka/*" -d "$folder/classes" "$here"/*.java >&2
echo "$sources" >"$folder/installed.txt"
