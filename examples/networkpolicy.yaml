# Restricts which Pods can reach the cluster. The operator creates the NetworkPolicy guarded-members, which always
# admits the members, the operator and snapshot Pods. Requires a network plugin that enforces NetworkPolicies.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: guarded
spec:
  version: 3.6.16
  networkPolicy:
    # Applications. Defaults to all Pods in this namespace.
    clients:
      - podSelector:
          matchLabels: {example.com/uses-etcd: guarded}
      - namespaceSelector:
          matchLabels: {kubernetes.io/metadata.name: shop}
        podSelector:
          matchLabels: {app: checkout}
    # Who can scrape the members' metrics. By default, only the operator can.
    metrics:
      - namespaceSelector:
          matchLabels: {kubernetes.io/metadata.name: monitoring}
