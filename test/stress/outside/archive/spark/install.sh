#!/bin/sh
# install.sh FOLDER: copies the jars with which Spark reads S3 to FOLDER. Their versions are those of the Hadoop in pyspark.
# Exits with 69 without Java or Maven.
set -eu
folder=$1
if ! { command -v java && command -v mvn; } >/dev/null; then
  echo 'It needs Java 17 or later and Maven; on Debian: apt-get install default-jdk-headless maven.'
  exit 69
fi
jars='org.apache.hadoop:hadoop-aws:3.4.1 software.amazon.awssdk:bundle:2.24.6'
[ "$jars" = "$(cat "$folder/installed.txt" 2>/dev/null)" ] && exit 0
rm -rf "$folder"
for jar in $jars; do
  mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy -Dartifact="$jar" -DoutputDirectory="$folder" >&2
done
echo "$jars" >"$folder/installed.txt"
