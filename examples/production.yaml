# A cluster for production, and an application with a user of its own. Fill in your bucket and its credentials.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: prod
spec:
  version: 3.6.16
  storage: {size: 8Gi}
  resources: {requests: {cpu: 250m, memory: 1Gi}}
  tls: {managed: true} # mutual TLS for clients and peers, from CAs of this cluster's own
  auth: {enabled: true} # with a generated root password
  defragmentation: {schedule: "0 4 * * *"}
  networkPolicy: {} # even clients with credentials have to be in this namespace
  backup:
    continuous: {}
    ifExists: Restore # after a disaster, applying this file brings the data back
    retention: {keepDaily: 14}
    proof: {every: 1}
    destination:
      s3: {endpoint: https://s3.example.org, bucket: etcd, credentialsSecretRef: {name: prod-s3}}
      # encryption: {keySecretRef: {name: backup-keys}} # first create the key, as in docs/guides/backup.md
---
# Keep this Secret out of Git: create it with kubectl or your secret manager instead.
apiVersion: v1
kind: Secret
metadata:
  name: prod-s3
stringData: {AWS_ACCESS_KEY_ID: change-me, AWS_SECRET_ACCESS_KEY: change-me}
---
# The application mounts the Secret app-etcd, which has the endpoints, the CA and a client certificate for this user.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdUser
metadata:
  name: app
spec:
  clusterRef: {name: prod}
  login: Certificate
  permissions:
    - {prefix: /app/, access: ReadWrite}
---
# Stands in for your application: kubectl logs job/app
apiVersion: batch/v1
kind: Job
metadata:
  name: app
spec:
  template:
    spec:
      restartPolicy: OnFailure
      securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: app
          image: quay.io/coreos/etcd:v3.6.16
          command: [etcdctl, --cacert=/etcd/ca.crt, --cert=/etcd/tls.crt, --key=/etcd/tls.key, put, /app/greeting, hello]
          env:
            - {name: ETCDCTL_ENDPOINTS, valueFrom: {secretKeyRef: {name: app-etcd, key: endpoints}}}
          volumeMounts: [{name: etcd, mountPath: /etcd}]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumes: [{name: etcd, secret: {secretName: app-etcd}}]
