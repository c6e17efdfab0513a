# Scaled from 5 to 3. The controller has removed members 1 and 4, so they leave the composition and slot 1 is not
# refilled.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0001-4000-8000-000000000001
  generation: 5
spec:
  version: 3.6.16
status:
  observedGeneration: 4
  phase: Running
  members: 3/3
  readyMembers: 3
  clusterID: ef37ad9dc622a7c4
  version: 3.6.16
  leader: demo-0
  voters: 3
  learners: 0
