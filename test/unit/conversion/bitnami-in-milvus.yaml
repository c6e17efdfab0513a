cluster: {enabled: false}
minio: {mode: standalone}
etcd: {name: etcd, replicaCount: 1}
