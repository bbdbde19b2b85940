#!/bin/sh
# program.sh NAME FOLDER: prints the path of a program, installing it if permitted. Exits with 69 if it is unavailable.
set -eu
name=$1 folder=$2
PATH=$folder/bin:$PATH:/usr/sbin
# Debian keeps PostgreSQL's programs in a folder for each version.
locate() { command -v "$name" || ls /usr/lib/postgresql/*/bin/"$name" 2>/dev/null | tail -n 1 | grep .; }
conda='' debian=$name
# Debian lacks these, or its version is too old.
case $name in
  caddy) conda=caddy=2.11.2 ;;
  traefik) conda=traefik=3.7.1 ;;
  helm) conda=kubernetes-helm=4.2.0 ;;
  kube-apiserver) conda=kubernetes-server=1.34.3 ;;
  etcd) conda=etcd=3.4.16 ;;
  minio) conda=minio-server=2025.01.20.14.49.07 ;;
  docker-compose) conda=docker-compose=5.5.1 ;;
  python3.10) conda=python=3.10.22 ;;
  certutil) debian=libnss3-tools ;;
  dpkg-deb) debian=dpkg ;;
  promtool) debian=prometheus ;;
  syslog-ng) debian='syslog-ng-core syslog-ng-mod-http syslog-ng-mod-rdkafka' ;;
  initdb) debian=postgresql ;;
  podman) debian='podman crun netavark aardvark-dns iptables' ;;
  ip) debian=iproute2 ;;
  nft) debian=nftables ;;
  mkfs.ext4) debian=e2fsprogs ;;
  mkfs.xfs | xfs_io) debian=xfsprogs ;;
  cc) debian='gcc libc6-dev' ;;
  systemd-analyze) debian=systemd ;;
  systemd-nspawn) debian=systemd-container ;;
esac
reason='The installation failed; its messages are above. Check the network and try again.'
if [ -n "$conda" ]; then
  if ! command -v micromamba >/dev/null; then
    reason='Install it, or install micromamba so that this script can.'
  elif [ ! -x "$folder/bin/$name" ]; then
    micromamba create -q -y -p "$folder" -c conda-forge "$conda" >&2 || true
  fi
elif [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
  reason="Only root can install it; on Debian: apt-get install $debian."
elif ! locate >/dev/null; then
  { apt-get update -qq && apt-get install -qq -y --no-install-recommends $debian; } >&2 || true
fi
locate || { echo "It needs $name on the PATH. $reason"; exit 69; }
