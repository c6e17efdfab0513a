# Composes the members, Services and status of an EtcdCluster. function-etcd implements every step. The steps are
# independent, so a platform team can remove or replace them, or insert its own functions between them.
apiVersion: apiextensions.crossplane.io/v1
kind: Composition
metadata:
  name: etcd-operator
spec:
  compositeTypeRef:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdCluster
  mode: Pipeline
  pipeline:
    # Applies the defaults, patches and limits of the EtcdPolicies that match the namespace. Later steps render from the
    # resulting effective spec, which is stored as {spec: …} in the pipeline context under
    # etcd-operator.cozystack.io/effective-claim. Your own functions can read and replace it there.
    - step: policy
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Policy
        renderVersion: 1

    # Composes the EtcdQuorum, one EtcdMember per slot and, for spec.defragmentation, an EtcdDefragPolicy.
    - step: members
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Members
        # A function-etcd that is too old for this version rejects the Composition and changes nothing. It does not
        # select the Pod template: each cluster keeps its own until its members have to restart anyway.
        renderVersion: 1
        # Image repository for clusters that do not set one. Defaults to quay.io/coreos/etcd.
        # imageRepository: registry.example.org/coreos/etcd

    # Composes the headless peer Service <cluster>, the client Service <cluster>-client and, if the spec asks for them,
    # the Service <cluster>-external and the NetworkPolicy <cluster>-members.
    - step: network
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Network
        renderVersion: 1
        # The operator's namespace, which NetworkPolicies admit. Defaults to etcd-operator-system.
        # runtimeNamespace: etcd-operator-system

    # Composes the ConfigMap <cluster>-connection for applications and, if the cluster uses cert-manager, the
    # EtcdCertificateSet.
    - step: tls
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Tls
        renderVersion: 1
        # The DNS domain of this Kubernetes cluster, for the names in certificates. Detected if unset.
        # clusterDomain: cluster.local

    # Composes the EtcdSnapshotSchedule for spec.backup.
    - step: backup
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Backup
        renderVersion: 1

    # Derives the EtcdCluster's status, conditions and readiness from the EtcdQuorum, and withholds objects whose names
    # are taken by unrelated ones.
    - step: status
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Status
        renderVersion: 1

    # Applies EtcdPolicy patches to the objects from the steps above. Insert your own functions before this step.
    - step: overrides
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Overrides
        renderVersion: 1
