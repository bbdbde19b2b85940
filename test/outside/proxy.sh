#!/bin/sh
# proxy.sh NAME FOLDER: prints the path of the proxy, installing it if permitted. Exits with 69 if it is unavailable.
set -eu
name=$1 folder=$2
PATH=$folder/bin:$PATH:/usr/sbin
case $name in
  caddy | traefik)
    # Debian has no Traefik, and its Caddy is too old for the documented configuration.
    [ "$name" = caddy ] && version=2.11.2 || version=3.7.1
    if [ ! -x "$folder/bin/$name" ] && command -v micromamba >/dev/null; then
      micromamba create -q -y -p "$folder" -c conda-forge "$name=$version" >&2 || true
    fi
    ;;
  *)
    if ! command -v "$name" >/dev/null && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
      { apt-get update -qq && apt-get install -qq -y --no-install-recommends "$name"; } >&2 || true
    fi
    ;;
esac
command -v "$name" || { echo "It needs $name on the PATH."; exit 69; }
