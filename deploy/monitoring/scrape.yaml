# For Prometheus without the Prometheus Operator, add these jobs to scrape_configs. Prometheus needs permission to list
# and watch Pods.
scrape_configs:
  - job_name: etcd-operator
    kubernetes_sd_configs:
      - role: pod
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name, __meta_kubernetes_pod_label_pkg_crossplane_io_function]
        regex: etcd-operator-runtime;|;.*function-etcd
        action: keep
      - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics, action: keep}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
  - job_name: etcd-members
    kubernetes_sd_configs:
      - role: pod
    relabel_configs:
      - {source_labels: [__meta_kubernetes_pod_labelpresent_etcd_operator_cozystack_io_member], regex: "true", action: keep}
      - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics, action: keep}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
      - {source_labels: [__meta_kubernetes_pod_label_etcd_operator_cozystack_io_cluster], target_label: etcd_cluster}
