# Makes members, Services and a status from an EtcdCluster. function-etcd carries out every step. Each step works without the
# others, so a platform team can remove or replace steps, or add functions of its own between them.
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
    # Gives the claim what the EtcdPolicies of its namespace have for it, and refuses what they do not allow. The steps below render
    # from the result. It is in the pipeline context under etcd-operator.cozystack.io/effective-claim, as {spec: …}. A function of
    # your own can read and replace it there.
    - step: policy
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Policy
        renderVersion: 1

    # Makes the EtcdQuorum and one EtcdMember per slot. Makes an EtcdDefragPolicy, if the claim has spec.defragmentation.
    - step: members
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Members
        # A function-etcd that is too old for this number refuses the Composition and changes nothing. The number does not select
        # the Pod template: each cluster keeps its own until its members restart anyway.
        renderVersion: 1
        # The image repository for every claim that names none. When absent, quay.io/coreos/etcd.
        # imageRepository: registry.example.org/coreos/etcd

    # Makes the Services <cluster>, by which members find each other, and <cluster>-client for clients. Makes the NetworkPolicy
    # <cluster>-members, if the claim has spec.networkPolicy.
    - step: network
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Network
        renderVersion: 1
        # The namespace of the runtime, which NetworkPolicies let in. When absent, etcd-operator-system.
        # runtimeNamespace: etcd-operator-system

    # Makes the EtcdCertificateSet for claims that use cert-manager, and the ConfigMap <cluster>-connection for applications.
    - step: tls
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Tls
        renderVersion: 1
        # The DNS domain of this Kubernetes cluster, for the names in certificates.
        # clusterDomain: cluster.local

    # Makes the EtcdSnapshotSchedule, if the claim has spec.backup.
    - step: backup
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Backup
        renderVersion: 1

    # Writes the claim's status, conditions and Ready, from the EtcdQuorum.
    - step: status
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Status
        renderVersion: 1

    # Applies the patches of the EtcdPolicies to the objects that the steps above have made. Add functions of your own above it.
    - step: overrides
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Overrides
        renderVersion: 1
