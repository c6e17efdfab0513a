#!/bin/sh
# PID 1 of a node, which unshare runs in new mount, network, PID and UTS namespaces. It sets up the mounts and settings
# that differ from the host, and then execs WAIT_PROGRAM, which only reaps child processes. All mounts belong to the
# node's namespace and disappear with it.
#   node-boot.sh NAME DISK DISK_IN_NODE RESOLV_CONF WAIT_PROGRAM KEEP…
# KEEP: host directories that the node must also see, at the same path.
set -eu
name=$1 disk=$2 disk_in_node=$3 resolv_conf=$4 wait_program=$5
shift 5

# Kubelet and runc need shared mounts. They are shared only inside this namespace, not with the host.
mount --make-rshared /
mount -t proc proc /proc
hostname "$name"

# Sockets, locks and Pod network namespaces are in memory, so a power loss clears them as on a real machine.
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/netns /run/lock
# The kubelet and CNI plugins use fixed directories below /var. Each node gets empty ones, so that nodes share no state
# and leave nothing on the host.
number=0
for folder in "$@"; do
  number=$((number + 1))
  mkdir -p "/run/keep/$number"
  mount --bind "$folder" "/run/keep/$number"
done
mount -t tmpfs -o mode=755 tmpfs /var/lib
mount -t tmpfs -o mode=755 tmpfs /var/log
number=0
for folder in "$@"; do
  number=$((number + 1))
  mkdir -p "$folder"
  mount --bind "/run/keep/$number" "$folder"
done
mount --bind "$disk" "$disk_in_node"

# If a node cannot reach the host's name server, registry lookups would hang instead of failing.
resolved=$(readlink -m /etc/resolv.conf)
mkdir -p "$(dirname "$resolved")"
[ -e "$resolved" ] || : >"$resolved"
mount --bind "$resolv_conf" "$resolved"

echo 1 >/proc/sys/net/ipv4/ip_forward
[ ! -e /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
# Packets between two Pods of one node cross only its own bridge. Without this setting, Services would not work between them.
for setting in /proc/sys/net/bridge/bridge-nf-call-ip*tables; do
  [ ! -e "$setting" ] || echo 1 >"$setting"
done
exec "$wait_program"
