ttlSeconds: 60
requirements:
  resources:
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
  selector: app.kubernetes.io/name=etcd,etcd-operator.cozystack.io/cluster=demo
  voters: 0
