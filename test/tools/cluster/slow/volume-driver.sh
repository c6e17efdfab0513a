#!/bin/sh
# A FlexVolume driver, which the kubelet calls. It mounts a directory of the node, after the time that a cloud takes to
# attach a disk. A CSI driver would need a gRPC server on each node, and a controller.
set -eu
option() { printf '%s' "$2" | sed "s/.*\"$1\":\"\([^\"]*\)\".*/\1/"; }

case $1 in
init)
  echo '{"status":"Success","capabilities":{"attach":false}}'
  exit
  ;;
mount)
  if ! mountpoint -q "$2"; then
    sleep "$(option seconds "$3")"
    mount --bind "$(option path "$3")" "$2"
  fi
  ;;
unmount) ! mountpoint -q "$2" || umount "$2" ;;
*)
  echo '{"status":"Not supported"}'
  exit 1
  ;;
esac
echo '{"status":"Success"}'
