ttlSeconds: 60
requirements:
  resources:
    EtcdCertificateSet/demo:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdCertificateSet
      namespace: team-a
      matchName: demo
    EtcdDefragPolicy/demo-of-claim:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdDefragPolicy
      namespace: team-a
      matchName: demo-of-claim
    EtcdSnapshotSchedule/demo:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdSnapshotSchedule
      namespace: team-a
      matchName: demo
    EtcdSnapshotSchedule/demo-second:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdSnapshotSchedule
      namespace: team-a
      matchName: demo-second
    NetworkPolicy/demo-members:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      namespace: team-a
      matchName: demo-members
    members:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdMember
      namespace: team-a
      matchLabels:
        etcd-operator.cozystack.io/cluster: demo
    namespace:
      apiVersion: v1
      kind: Namespace
      matchName: team-a
    policy-definition:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      matchName: etcdpolicies.etcd-operator.cozystack.io
notReady: []
results:
  - "Successfully selected composition: etcd-operator"
---
kind: EtcdCluster
status:
  clusterID: ef37ad9dc622a7c4
  conditions:
    - observedGeneration: 5
      reason: WatchCircuitClosed
      status: "True"
      type: Responsive
    - message: No EtcdPolicy exists.
      reason: PolicyMissing
      status: Unknown
      type: PolicyCompliant
    - message: The server certificate is not valid for 203.0.113.7; reissue the one in Secret server with these names.
      reason: ExternalNameMissing
      status: "False"
      type: ExternalServiceReady
    - message: Waiting for the operator to check the Secrets.
      reason: NotReported
      status: Unknown
      type: CertificatesValid
    - message: Any process that can reach port 2380 of a member can act as a peer, and read and write data. Members switch to peer TLS once all of them are serving
      reason: PeersUnprotected
      status: "True"
      type: Exposed
    - reason: Accepted
      status: "True"
      type: Accepted
    - message: 3 of 3 members serve.
      reason: QuorumHealthy
      status: "True"
      type: Available
    - reason: Settled
      status: "False"
      type: Progressing
    - reason: QuorumHealthy
      status: "False"
      type: Degraded
    - reason: Settled
      status: "False"
      type: Stalled
    - reason: ReconcileSuccess
      status: "True"
      type: Synced
    - reason: Available
      status: "True"
      type: Ready
  connection:
    configMapName: demo-connection
  external:
    addresses:
      - 203.0.113.7
    endpoint: https://etcd.example.org:2379
    name: demo-external
  leader: demo-0
  learners: 0
  members: 3/3
  observedGeneration: 5
  phase: Running
  readyMembers: 3
  recordedSpec: '{"externalService":{"names":["etcd.example.org","203.0.113.7"],"type":"LoadBalancer"},"replicas":3,"storage":{"medium":""},"tls":{"client":{"operatorClientSecretRef":{"name":"operator"},"serverSecretRef":{"name":"server"}}},"version":"3.6.16"}'
  selector: app.kubernetes.io/name=etcd,etcd-operator.cozystack.io/cluster=demo
  version: 3.6.16
  voters: 3
---
kind: Service
key: client-service
name: demo-client
---
kind: ConfigMap
key: connection
name: demo-connection
---
kind: Service
key: external-service
name: demo-external
---
kind: EtcdMember
key: member-0
name: demo-0
---
kind: EtcdMember
key: member-1
name: demo-1
---
kind: EtcdMember
key: member-2
name: demo-2
---
kind: Service
key: peer-service
name: demo
---
kind: EtcdQuorum
key: quorum
name: demo
spec:
  externalNames:
    - etcd.example.org
    - 203.0.113.7
  medium: ""
  minReadySeconds: 180
  replicas: 3
  tls:
    client:
      clientCASecretName: server
      mutual: true
      operatorClientSecretName: operator
      serverSecretName: server
      source: Secret
  version: 3.6.16
