apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdQuorum
metadata:
  name: demo
  namespace: team-a
  generation: 2
  annotations: {crossplane.io/composition-resource-name: quorum}
  labels: {etcd-operator.cozystack.io/cluster: demo}
spec: {replicas: 3, version: 3.6.16, medium: ''}
status:
  phase: Running
  members: 3/3
  readyMembers: 3
  clusterID: ef37ad9dc622a7c4
  version: 3.6.16
  leader: demo-0
  voters: [demo-0, demo-2, demo-3]
  learners: []
  observedGeneration: 2
  conditions:
    - {type: Ready, status: "True", reason: Settled, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
    - {type: Available, status: "True", reason: QuorumHealthy, message: '3 of 3 members serve.', lastTransitionTime: "2026-01-01T00:00:00Z"}
    - {type: Progressing, status: "False", reason: Settled, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
    - {type: Degraded, status: "False", reason: QuorumHealthy, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
    - {type: Stalled, status: "False", reason: Settled, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-0
  namespace: team-a
  generation: 1
  annotations: {crossplane.io/composition-resource-name: member-0}
  labels: {etcd-operator.cozystack.io/cluster: demo}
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
  name: demo-1
  namespace: team-a
  generation: 1
  annotations: {crossplane.io/composition-resource-name: member-1}
  labels: {etcd-operator.cozystack.io/cluster: demo}
spec:
  clusterName: demo
status:
  phase: Removed
  incarnation: x7k21
  clusterID: ef37ad9dc622a7c4
  clusterUID: 7d2f1c52-0001-4000-8000-000000000001
  conditions:
    - {type: Ready, status: "False", reason: Removed, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-2
  namespace: team-a
  generation: 1
  annotations: {crossplane.io/composition-resource-name: member-2}
  labels: {etcd-operator.cozystack.io/cluster: demo}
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
  annotations: {crossplane.io/composition-resource-name: member-3}
  labels: {etcd-operator.cozystack.io/cluster: demo}
spec:
  clusterName: demo
status:
  phase: Voter
  incarnation: x7k23
  clusterID: ef37ad9dc622a7c4
  clusterUID: 7d2f1c52-0001-4000-8000-000000000001
  conditions:
    - {type: Ready, status: "True", reason: Serving, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-4
  namespace: team-a
  generation: 1
  annotations: {crossplane.io/composition-resource-name: member-4}
  labels: {etcd-operator.cozystack.io/cluster: demo}
spec:
  clusterName: demo
status:
  phase: Removed
  incarnation: x7k24
  clusterID: ef37ad9dc622a7c4
  clusterUID: 7d2f1c52-0001-4000-8000-000000000001
  conditions:
    - {type: Ready, status: "False", reason: Removed, message: '', lastTransitionTime: "2026-01-01T00:00:00Z"}
---
apiVersion: v1
kind: Service
metadata:
  name: demo
  namespace: team-a
  generation: 1
  annotations: {crossplane.io/composition-resource-name: peer-service}
  labels: {etcd-operator.cozystack.io/cluster: demo}
---
apiVersion: v1
kind: Service
metadata:
  name: demo-client
  namespace: team-a
  generation: 1
  annotations: {crossplane.io/composition-resource-name: client-service}
  labels: {etcd-operator.cozystack.io/cluster: demo}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: demo-members, namespace: team-a, annotations: {crossplane.io/composition-resource-name: network-policy}}
spec: {podSelector: {}, ingress: [{from: [{podSelector: {}}]}]}
