# A cluster whose members may be moved. Add or change storageClassName, or lower size, and the operator replaces the
# members one at a time while an extra member keeps up the number of voters.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
spec:
  replicas: 3
  version: 3.6.16
  options:
    quotaBackendBytes: 268435456 # also fits volumes of 1Gi
  storage:
    size: 2Gi
    replaceVolumes: true
