# Prometheus Operator monitors for the controller, the function and all etcd members. If your Prometheus selects
# monitors by label, add those labels here.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: etcd-operator-runtime
  namespace: etcd-operator-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-operator-runtime
  endpoints:
    - port: metrics
      # Otherwise backup and certificate alerts would carry the operator's namespace instead of the cluster's.
      honorLabels: true
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: function-etcd
  namespace: crossplane-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/component: function-etcd
  podMetricsEndpoints:
    - port: metrics
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: etcd-members
  namespace: etcd-operator-system
spec:
  namespaceSelector:
    any: true
  selector:
    matchExpressions:
      - key: etcd-operator.cozystack.io/member
        operator: Exists
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        # The dashboards select members by this label.
        - sourceLabels: [__meta_kubernetes_pod_label_etcd_operator_cozystack_io_cluster]
          targetLabel: etcd_cluster
