apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local-path
  annotations:
    storageclass.kubernetes.io/is-default-class: "true"
provisioner: $(provisioner)
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
---
# Volumes that enforce their size and can be expanded. They are in memory, and do not survive a power loss.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local-sized
provisioner: $(provisioner)
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
allowVolumeExpansion: true
