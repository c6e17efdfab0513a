# A bank: every cluster gets TLS and encrypted, restore-tested backups, even if its spec does not mention them.
#
# Create the Issuers etcd-ca and etcd-peer-ca (see ../tls-cert-manager.yaml) and the Secrets s3 and backup-keys (see
# ../backup-encrypted.yaml) with each namespace. Give each namespace its own key, and credentials for its own prefix.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: bank
spec:
  mode: Enforce
  defaults:
    image: {repository: registry.bank.example/etcd}
    tls:
      client:
        certManager:
          serverIssuerRef: {name: etcd-ca}
          operatorClientIssuerRef: {name: etcd-ca}
          consumer: {commonName: app}
      peer:
        certManager:
          issuerRef: {name: etcd-peer-ca}
    backup:
      schedule: "0 * * * *"
      retention: {keepLast: 24, keepDaily: 30}
      proof: {every: 24}
      destination:
        s3:
          endpoint: https://s3.bank.example
          bucket: etcd
          credentialsSecretRef: {name: s3}
        encryption:
          keySecretRef: {name: backup-keys}
  limits:
    versions: {from: 3.5.24, below: 3.7.0}
    replicas: [3, 5]
    imageRepositories: [registry.bank.example/etcd]
    ifBackupExists: [Restore, Wait]
    storeEndpoints: [https://s3.bank.example]
    # All namespaces share the bucket, so none may read or write another's backups.
    storeLocations: ['s3://etcd/{namespace}/*']
    # Users who set their own backup.destination must also set its encryption.
    required: [tls.client, tls.peer, backup.destination.encryption]
