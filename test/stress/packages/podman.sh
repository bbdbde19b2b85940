#!/bin/sh
# podman.sh FOLDER: serves Docker's API on /run/docker.sock, and keeps images and volumes in FOLDER.
set -eu
[ $$ = 1 ] || { echo 'This would change the machine. podman.check.ts runs it in private namespaces.' >&2; exit 2; }
ip link set lo up
mount --bind "$1" /var/lib
mount --bind /dev/null /etc/resolv.conf
for folder in /run /dev/shm /etc/containers; do mount -t tmpfs tmpfs $folder; done
mount -t sysfs sysfs /sys
# A cgroup would outlive the namespaces, so the engine cannot create any.
unshare --cgroup mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -o remount,bind,ro /sys/fs/cgroup
echo '{ "default": [{ "type": "insecureAcceptAnything" }] }' > /etc/containers/policy.json
# The default limits are higher than some machines allow.
cat > /etc/containers/containers.conf <<END
containers = { cgroups = "disabled", log_driver = "k8s-file", default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"] }
engine = { runtime = "crun", cgroup_manager = "cgroupfs", events_logger = "file", image_copy_tmp_dir = "/var/lib" }
network = { network_backend = "netavark" }
END
podman --storage-driver=overlay system service --time=0 unix:///run/docker.sock &
until [ -S /run/docker.sock ]; do kill -0 $!; sleep 0.1; done
echo ready
# Podman leaves the timers of health checks to systemd, which does not run here.
while sleep 5; do
  podman ps --quiet --filter=health=starting | xargs -r -n 1 podman healthcheck run || true
done
