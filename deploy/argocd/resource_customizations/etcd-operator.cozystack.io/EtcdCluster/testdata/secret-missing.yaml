apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  generation: 2
spec:
  version: 3.6.16
  replicas: 3
  tls:
    client:
      serverSecretRef:
        name: demo-server
status:
  phase: Running
  members: 3/3
  readyMembers: 3
  voters: 3
  learners: 0
  conditions:
    - type: Accepted
      status: "True"
      reason: Accepted
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Available
      status: "True"
      reason: QuorumHealthy
      message: 3 of 3 members are serving
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Progressing
      status: "False"
      reason: Settled
      message: the cluster matches its spec
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Degraded
      status: "False"
      reason: Settled
      message: all members are healthy
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Stalled
      status: "False"
      reason: Settled
      message: the operator is not waiting for a decision
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Synced
      status: "True"
      reason: ReconcileSuccess
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Ready
      status: "True"
      reason: Available
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: CertificatesValid
      status: "False"
      reason: SecretMissing
      message: "Secret demo-server, which holds the certificate that members present to clients: it does not exist in this namespace"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
  observedGeneration: 2
  clusterID: 31c27607f628594f
  version: 3.6.16
  leader: demo-1
