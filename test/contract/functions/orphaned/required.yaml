apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-0
  namespace: team-a
  generation: 1
  labels: {etcd-operator.cozystack.io/cluster: demo, etcd-operator.cozystack.io/member: demo-0}
spec:
  clusterName: demo
status:
  phase: Voter
  incarnation: x7k20
  clusterID: ef37ad9dc622a7c4
  clusterUID: 7d2f1c52-0001-4000-8000-000000000001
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
spec:
  clusterName: demo
status:
  phase: Voter
  incarnation: x7k22
  clusterID: ef37ad9dc622a7c4
  clusterUID: 7d2f1c52-0001-4000-8000-000000000001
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
spec:
  clusterName: demo
status:
  phase: Voter
  incarnation: x7k23
  clusterID: ef37ad9dc622a7c4
  clusterUID: 7d2f1c52-0001-4000-8000-000000000001
  conditions:
    - {type: Ready, status: "True", reason: Serving, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
