apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdpolicies.etcd-operator.cozystack.io
status:
  conditions:
    - {type: Established, status: "True"}
---
apiVersion: v1
kind: Namespace
metadata:
  name: team-a
  labels: {plan: bank}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: bank
spec:
  mode: Enforce
  match: {namespaces: {matchLabels: {plan: bank}}}
  defaults: {resources: {limits: {memory: 777Mi}}}
  limits: {required: [tls.client]}
