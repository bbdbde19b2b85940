#!/bin/sh
# Runs the unit tests, and compiles the examples in the Javadoc of the client.
set -eu
cd "$(dirname "$0")"
sh ../toolchain.sh java
mvn -B -q test -DargLine=@.mvn/jvm.config dependency:build-classpath -Dmdep.outputFile=target/classpath
{
  echo 'import dev.synod.client.*; import java.util.*; class Examples { SynodClient client; void all() throws Exception {'
  sed -n '/<pre>/,/<\/pre>/{s/^ *\*//;s/<pre>{@code/{/;s/<\/pre>//;p;}' src/main/java/dev/synod/client/SynodClient.java
  echo '}}'
} >target/Examples.java
javac -J-XX:TieredStopAtLevel=1 -cp "target/classes:$(cat target/classpath)" target/Examples.java
