#!/bin/sh
# Installs pinned versions of the systems to compare with into bench/.cache, and reports which are available:
# nats-server and the load generator with Go, NATS' JavaScript client and BullMQ with npm, the program for --cloud with a C compiler, and
# etcd, Redis and wrk with apt-get (as root), in the versions of the Debian release.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cache=$here/../.cache
mkdir -p "$cache"
nats=v2.15.2

if command -v go >/dev/null; then
  [ -x "$cache/nats-server" ] ||
    GOBIN=$cache GOFLAGS=-mod=mod go install "github.com/nats-io/nats-server/v2@$nats" || true
  (cd "$here/load" && go build -buildvcs=false -o "$cache/load" .) || true
fi
[ -d "$cache/node_modules/bullmq" ] ||
  npm install --silent --prefix "$cache" --save-exact @nats-io/jetstream@3.4.0 @nats-io/transport-node@3.4.0 \
    bullmq@6.9.0 ioredis@6.2.0 || true
cc -O2 -Wall -pthread -o "$cache/cloud" "$here/cloud.c" || true
if ! { command -v wrk && command -v etcd && command -v redis-server; } >/dev/null && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
  # A package must not start a service of its own.
  policy=/usr/sbin/policy-rc.d
  made=
  [ -e $policy ] || { printf '#!/bin/sh\nexit 101\n' >$policy; chmod +x $policy; made=yes; }
  { apt-get update -qq && apt-get install -qq -y --no-install-recommends wrk etcd-server redis-server; } >/dev/null || true
  [ -z "$made" ] || rm -f $policy
fi

for program in "$cache/nats-server" "$cache/load" "$cache/cloud" etcd redis-server wrk; do
  if command -v "$program" >/dev/null; then echo "$(basename "$program"): here"; else echo "$(basename "$program"): missing"; fi
done
