ttlSeconds: 60
requirements:
  resources:
    ConfigMap/demo-connection:
      apiVersion: v1
      kind: ConfigMap
      namespace: team-a
      matchName: demo-connection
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
    EtcdQuorum/demo:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdQuorum
      namespace: team-a
      matchName: demo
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
    Service/demo:
      apiVersion: v1
      kind: Service
      namespace: team-a
      matchName: demo
    Service/demo-client:
      apiVersion: v1
      kind: Service
      namespace: team-a
      matchName: demo-client
    Service/demo-external:
      apiVersion: v1
      kind: Service
      namespace: team-a
      matchName: demo-external
    namespace:
      apiVersion: v1
      kind: Namespace
      matchName: team-a
    policies:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdPolicy
    policy-definition:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      matchName: etcdpolicies.etcd-operator.cozystack.io
    quorum:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdQuorum
      matchName: demo
      namespace: team-a
notReady: []
results:
  - "Successfully selected composition: etcd-operator"
---
kind: EtcdCluster
status:
  conditions:
    - observedGeneration: 1
      reason: WatchCircuitClosed
      status: "True"
      type: Responsive
    - message: "EtcdPolicy bank does not allow: spec.tls.client missing."
      reason: PolicyViolated
      status: "False"
      type: PolicyCompliant
    - message: "EtcdPolicy bank does not allow: spec.tls.client missing."
      reason: PolicyRefused
      status: "False"
      type: Accepted
    - message: "EtcdPolicy bank does not allow: spec.tls.client missing."
      reason: PolicyRefused
      status: "False"
      type: Available
    - message: "EtcdPolicy bank does not allow: spec.tls.client missing."
      reason: PolicyRefused
      status: "False"
      type: Progressing
    - message: "EtcdPolicy bank does not allow: spec.tls.client missing."
      reason: PolicyRefused
      status: "False"
      type: Degraded
    - message: "EtcdPolicy bank does not allow: spec.tls.client missing."
      reason: PolicyRefused
      status: "True"
      type: Stalled
    - reason: ReconcileSuccess
      status: "True"
      type: Synced
    - reason: Creating
      status: "False"
      type: Ready
  learners: 0
  members: 0/3
  observedGeneration: 1
  phase: Pending
  policy:
    matched:
      - bank
  readyMembers: 0
  recordedSpec: '{"replicas":3,"storage":{"medium":""},"version":"3.6.16"}'
  selector: app.kubernetes.io/name=etcd,etcd-operator.cozystack.io/cluster=demo
  voters: 0
