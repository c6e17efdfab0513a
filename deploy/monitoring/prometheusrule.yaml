# Generated from deploy/monitoring/rules.yaml by npm run generate. Change that file, not this one.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: etcd-operator
  namespace: etcd-operator-system
spec:
  groups:
    - name: etcd-operator-clusters
      rules:
        - alert: EtcdQuorumLost
          expr: max(etcd_operator_clusters{phase="QuorumLost"}) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "{{ $value }} etcd clusters have lost quorum and are not serving clients"
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdquorumlost
        - alert: EtcdClusterUnavailable
          expr: max by (namespace, cluster) ( (etcd_operator_cluster_outage unless (etcd_operator_cluster_outage{phase="QuorumLost"} and on () ALERTS{alertname="EtcdQuorumLost",alertstate="firing"})) and on (namespace, cluster) (etcd_operator_cluster_outage offset 25m or etcd_operator_cluster_outage{condition="Available=False",phase!~"Pending|Bootstrapping|Restoring"}))
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.cluster }} is not available to clients"
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdclusterunavailable
        - alert: EtcdClusterNeedsDecision
          expr: max by (reason) (etcd_operator_cluster_conditions{type="Stalled",status="True"} or etcd_operator_clusters_stalled_by_object) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value }} etcd clusters are stalled and need manual intervention ({{ $labels.reason }})"
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdclusterneedsdecision
        - alert: EtcdClusterDegraded
          expr: max by (reason) (etcd_operator_cluster_conditions{type="Degraded",status="True"}) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value }} etcd clusters are degraded ({{ $labels.reason }})"
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdclusterdegraded
        - alert: EtcdPlacementAtRisk
          expr: max by (namespace, cluster, reason) (max_over_time(etcd_operator_placement_at_risk[5m])) > 0
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.cluster }} would lose quorum with one node or zone ({{ $labels.reason }})"
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdplacementatrisk
        - alert: EtcdClusterSuspended
          expr: max by (namespace, cluster) (max_over_time(etcd_operator_cluster_suspended[5m])) > 0
          for: 4h
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.cluster }} is still suspended, so failed members are not repaired"
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdclustersuspended
        - alert: EtcdPolicyRolloutStopped
          expr: max by (policy) (etcd_operator_policy_rollout_stopped) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The rollout of EtcdPolicy {{ $labels.policy }} has stopped, because updated clusters have failed
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdpolicyrolloutstopped
        - alert: EtcdRolloutsQueued
          expr: max(etcd_operator_cluster_conditions{type="Progressing",reason="RolloutQueued"}) >= max(etcd_operator_cluster_conditions{type="Progressing",reason="RolloutQueued"} offset 15m)
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value }} etcd clusters are waiting to roll out a change, and the queue is not shrinking"
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdrolloutsqueued
        - alert: EtcdChangeUnfinished
          expr: max(etcd_operator_oldest_change_seconds) > 1800
          labels:
            severity: warning
          annotations:
            summary: A change to an etcd cluster is still in progress after {{ $value | humanizeDuration }}
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdchangeunfinished
        - alert: EtcdLeaderUnstable
          expr: sum(increase(etcd_operator_leader_changes_total[15m])) > 10
          labels:
            severity: warning
          annotations:
            summary: Leadership in etcd clusters changed {{ $value | humanize }} times in 15 minutes
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdleaderunstable
        - alert: EtcdBackupExists
          expr: max by (namespace, schedule) (etcd_operator_backup_healthy{reason="BackupExists"}) == 0
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.schedule }} may have started empty: its backup destination holds data that it does not have"
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdbackupexists
        - alert: EtcdBackupUnhealthy
          expr: max by (namespace, schedule, reason) (etcd_operator_backup_healthy{reason!="BackupExists"}) == 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Backups of {{ $labels.namespace }}/{{ $labels.schedule }} are unhealthy ({{ $labels.reason }})
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdbackupunhealthy
        - alert: EtcdArchiveLagging
          expr: max by (namespace, schedule) (etcd_operator_archiver_up) unless max by (namespace, schedule) (etcd_operator_archive_lag_seconds) <= 60
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: The archiver of {{ $labels.namespace }}/{{ $labels.schedule }} is down or more than a minute behind
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdarchivelagging
        - alert: EtcdArchiveGap
          expr: time() - max by (namespace, schedule) (etcd_operator_archive_last_gap_timestamp_seconds) < 3600
          labels:
            severity: warning
          annotations:
            summary: The archive of {{ $labels.namespace }}/{{ $labels.schedule }} has a new gap or has lost stored data
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdarchivegap
        - alert: EtcdCertificateExpiring
          expr: min by (namespace, cluster, secret) (etcd_operator_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: The certificate {{ $labels.secret }} of {{ $labels.namespace }}/{{ $labels.cluster }} expires in {{ $value | humanizeDuration }}
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdcertificateexpiring
    - name: etcd-operator-members
      rules:
        - alert: EtcdDatabaseFilling
          expr: max by (namespace, etcd_cluster, pod) (etcd_mvcc_db_total_size_in_bytes{etcd_cluster!=""}) / on (namespace, pod) group_left () min by (namespace, pod) (etcd_server_quota_backend_bytes or label_replace((kubelet_volume_stats_capacity_bytes - 384e6) / 2 > 0, "pod", "$1", "persistentvolumeclaim", "(.+)")) > 0.8
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The database of {{ $labels.namespace }}/{{ $labels.pod }} is at {{ $value | humanizePercentage }} of its size limit
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcddatabasefilling
        - alert: EtcdDiskSlow
          expr: histogram_quantile(0.99, sum by (namespace, etcd_cluster, pod, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{etcd_cluster!=""}[5m]))) > 0.1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The p99 WAL fsync latency of {{ $labels.namespace }}/{{ $labels.pod }} is {{ $value | humanizeDuration }}
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcddiskslow
    - name: etcd-operator-itself
      rules:
        - alert: EtcdOperatorAbsent
          expr: (sum(etcd_operator_leads) or vector(0)) < (max(etcd_operator_shards) or vector(1))
          for: 3m
          labels:
            severity: critical
          annotations:
            summary: The etcd operator or one of its shards is not running, so failed members are not being repaired
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdoperatorabsent
        - alert: EtcdClusterNotSynced
          expr: max by (reason) (etcd_operator_clusters_not_synced{reason!="ReconcilePaused"}) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: Crossplane is not applying the spec of {{ $value }} etcd clusters ({{ $labels.reason }})
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdclusternotsynced
        - alert: EtcdOperatorFailing
          expr: sum(rate(etcd_operator_passes_total{outcome="failed"}[10m])) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: The etcd operator is failing to reconcile some clusters
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdoperatorfailing
        - alert: EtcdOperatorVeto
          expr: sum(increase(etcd_operator_vetoed_steps_total[1h])) > 0
          labels:
            severity: warning
          annotations:
            summary: The etcd operator blocked a step that would have violated a safety invariant
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdoperatorveto
        - alert: EtcdOperatorBusy
          expr: max(etcd_operator_queue_oldest_seconds{behind="others"}) > 30
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: An etcd cluster has been waiting {{ $value | humanizeDuration }} to be reconciled
            runbook_url: https://github.com/etcd-operator/etcd-operator/blob/main/docs/alerts.md#etcdoperatorbusy
