ttlSeconds: 5
requirements:
  resources:
    ConfigMap/demo-connection:
      apiVersion: v1
      kind: ConfigMap
      matchName: demo-connection
      namespace: team-a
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
      matchName: demo-members
      namespace: team-a
    Service/demo:
      apiVersion: v1
      kind: Service
      matchName: demo
      namespace: team-a
    Service/demo-client:
      apiVersion: v1
      kind: Service
      matchName: demo-client
      namespace: team-a
    Service/demo-external:
      apiVersion: v1
      kind: Service
      namespace: team-a
      matchName: demo-external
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
    network-policies:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      namespace: team-a
    policy-definition:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      matchName: etcdpolicies.etcd-operator.cozystack.io
    quorum:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdQuorum
      matchName: demo
      namespace: team-a
notReady:
  - client-service
  - connection
  - member-0
  - member-2
  - member-3
  - network-policy
  - peer-service
  - quorum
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
    - message: No EtcdPolicy exists.
      reason: PolicyMissing
      status: Unknown
      type: PolicyCompliant
    - message: Clients need neither a certificate nor a password, so only NetworkPolicies keep others out, and the operator cannot verify that the network enforces them
      reason: ClientsNotAuthenticated
      status: Unknown
      type: Exposed
    - reason: Accepted
      status: "True"
      type: Accepted
    - message: Waiting for the operator; if this persists, check the etcd-operator-runtime Deployment.
      reason: Creating
      status: "False"
      type: Available
    - message: Waiting for the operator; if this persists, check the etcd-operator-runtime Deployment.
      reason: Creating
      status: "True"
      type: Progressing
    - message: Waiting for the operator; if this persists, check the etcd-operator-runtime Deployment.
      reason: Creating
      status: "False"
      type: Degraded
    - message: Waiting for the operator; if this persists, check the etcd-operator-runtime Deployment.
      reason: Creating
      status: "False"
      type: Stalled
    - reason: ReconcileSuccess
      status: "True"
      type: Synced
    - reason: Creating
      status: "False"
      type: Ready
  connection:
    configMapName: demo-connection
  learners: 0
  members: 0/3
  phase: Pending
  readyMembers: 0
  selector: app.kubernetes.io/name=etcd,etcd-operator.cozystack.io/cluster=demo
  voters: 0
---
kind: Service
key: client-service
name: demo-client
---
kind: ConfigMap
key: connection
name: demo-connection
---
kind: EtcdMember
key: member-0
name: demo-0
---
kind: EtcdMember
key: member-2
name: demo-2
---
kind: EtcdMember
key: member-3
name: demo-3
---
kind: NetworkPolicy
key: network-policy
name: demo-members
---
kind: Service
key: peer-service
name: demo
---
kind: EtcdQuorum
key: quorum
name: demo
spec:
  medium: ""
  replicas: 3
  version: 3.6.16
