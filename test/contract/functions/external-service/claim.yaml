# The members enforce mutual TLS, and the load balancer has an address. The server certificate lacks one of the names.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0001-4000-8000-000000000001
  generation: 5
spec:
  version: 3.6.16
  tls:
    client: {serverSecretRef: {name: server}, operatorClientSecretRef: {name: operator}}
  externalService: {type: LoadBalancer, names: [etcd.example.org, 203.0.113.7]}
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
