# Copies the data of an existing etcd cluster, here `prod`, into a new EtcdCluster. Stop its writers first, because
# writes after the snapshot are not copied.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: saved
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 1Gi # larger than the source database
---
apiVersion: v1
kind: Pod
metadata:
  name: save-prod
spec:
  restartPolicy: OnFailure
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    fsGroup: 65532
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: etcdctl
      image: quay.io/coreos/etcd:v3.6.16
      command: [etcdctl, --endpoints=http://prod-client:2379, snapshot, save, /saved/prod.db]
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: saved, mountPath: /saved}
  volumes:
    - name: saved
      persistentVolumeClaim: {claimName: saved}
---
# This cluster waits until the snapshot exists. Once it is ready, point clients at the Service orders-client.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: orders
spec:
  version: 3.6.16 # at least the version that created the snapshot
  bootstrap:
    restore:
      source:
        pvc: {claimName: saved, subPath: prod.db}
