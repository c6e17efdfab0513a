apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-0
  namespace: team-a
  generation: 1
  labels: {etcd-operator.cozystack.io/cluster: demo, etcd-operator.cozystack.io/member: demo-0}
  deletionTimestamp: "2026-01-01T00:00:00Z"
  finalizers: [etcd-operator.cozystack.io/member]
spec:
  clusterName: demo
status:
  phase: Voter
  incarnation: x7k20
  clusterID: ef37ad9dc622a7c4
  clusterUID: aaaaaaaa-0000-4000-8000-000000000000
  conditions:
    - {type: Ready, status: "True", reason: Serving, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-1
  namespace: team-a
  generation: 1
  labels: {etcd-operator.cozystack.io/cluster: demo, etcd-operator.cozystack.io/member: demo-1}
  deletionTimestamp: "2026-01-01T00:00:00Z"
  finalizers: [etcd-operator.cozystack.io/member]
spec:
  clusterName: demo
status:
  phase: Voter
  incarnation: x7k21
  clusterID: ef37ad9dc622a7c4
  clusterUID: aaaaaaaa-0000-4000-8000-000000000000
  conditions:
    - {type: Ready, status: "True", reason: Serving, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-2
  namespace: team-a
  generation: 1
  labels: {etcd-operator.cozystack.io/cluster: demo, etcd-operator.cozystack.io/member: demo-2}
  deletionTimestamp: "2026-01-01T00:00:00Z"
  finalizers: [etcd-operator.cozystack.io/member]
spec:
  clusterName: demo
status:
  phase: Voter
  incarnation: x7k22
  clusterID: ef37ad9dc622a7c4
  clusterUID: aaaaaaaa-0000-4000-8000-000000000000
  conditions:
    - {type: Ready, status: "True", reason: Serving, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-3
  namespace: team-a
  generation: 1
  labels: {etcd-operator.cozystack.io/cluster: demo, etcd-operator.cozystack.io/member: demo-3}
  deletionTimestamp: "2026-01-01T00:00:00Z"
  finalizers: [etcd-operator.cozystack.io/member]
spec:
  clusterName: demo
status:
  phase: Voter
  incarnation: x7k23
  clusterID: ef37ad9dc622a7c4
  clusterUID: aaaaaaaa-0000-4000-8000-000000000000
  conditions:
    - {type: Ready, status: "True", reason: Serving, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-4
  namespace: team-a
  generation: 1
  labels: {etcd-operator.cozystack.io/cluster: demo, etcd-operator.cozystack.io/member: demo-4}
  deletionTimestamp: "2026-01-01T00:00:00Z"
  finalizers: [etcd-operator.cozystack.io/member]
spec:
  clusterName: demo
status:
  phase: Voter
  incarnation: x7k24
  clusterID: ef37ad9dc622a7c4
  clusterUID: aaaaaaaa-0000-4000-8000-000000000000
  conditions:
    - {type: Ready, status: "True", reason: Serving, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
