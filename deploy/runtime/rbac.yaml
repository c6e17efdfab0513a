apiVersion: v1
kind: ServiceAccount
metadata:
  name: etcd-operator-runtime
automountServiceAccountToken: false
---
# The controller has only the permissions that it needs, as deploy/rbac.test.ts and the end-to-end tests verify. It
# cannot create EtcdMembers or EtcdQuorums, so that an apply cannot recreate one that has just been deleted.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcd-operator-runtime
rules:
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdmembers, etcdquorums]
    verbs: [get, list, watch, patch]
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdmembers/status, etcdquorums/status]
    verbs: [patch]
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcddefragpolicies, etcdrestores, etcdsnapshotschedules, etcdusers]
    verbs: [get, list, watch]
  # The controller creates EtcdSnapshots for schedules, and deletes them when retention removes the stored data.
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdsnapshots]
    verbs: [get, list, watch, create, delete]
  # The controller creates EtcdDefrags for policies, and deletes them some time after they finish.
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcddefrags]
    verbs: [get, list, watch, create, delete]
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcddefragpolicies/status, etcddefrags/status, etcdrestores/status, etcdsnapshots/status, etcdsnapshotschedules/status, etcdusers/status]
    verbs: [patch]
  # To record in an annotation that a request has run, so that it does not run again after a backup tool recreates it.
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcddefrags, etcdrestores, etcdsnapshots]
    verbs: [patch]
  # Jobs take snapshots and run restore tests, and their Pods have no permissions. The controller deletes a restore
  # test's Job after recording the result.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, delete]
  # To check whether the EtcdCluster exists, owns a member, or is being deleted. The controller writes only the
  # finalizer for the final snapshot; claim-policy.yaml denies all other changes.
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdclusters]
    verbs: [get, list, watch, patch]
  # To report a cluster's health while Crossplane does not.
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdclusters/status]
    verbs: [patch]
  # To make a Certificate an owner of its Secret, so that cert-manager does not reissue the Secret of a deleted cluster,
  # and to request the client certificates of EtcdUsers. certificate-policy.yaml denies writes to all other Certificates.
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, list, watch, create, patch, delete]
  # To count the EtcdClusters that each EtcdPolicy matches, and to roll its changes out in waves.
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdpolicies]
    verbs: [list, watch]
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdpolicies/status]
    verbs: [patch]
  # To avoid creating objects in a terminating namespace, and to match namespaces against spec.auth.allowUsers.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [get, list, watch, create, patch, delete]
  # To change a member's CPU and memory without a restart.
  - apiGroups: [""]
    resources: [pods/resize]
    verbs: [patch]
  # To discover the old members behind the Service named in spec.takeover.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  # To scale down the StatefulSet in spec.takeover as its members are replaced.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get]
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    verbs: [patch]
  # To hold off a takeover while the cluster's previous operator is still running. These are the Leases of
  # cozystack/etcd-operator and its predecessor.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [aa20b3a9.etcd-operator.cozystack.io, 1b04a718.etcd.aenix.io]
    verbs: [list]
  # To determine whether a member's node, or the node of its volume, can still come back.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
  # A restore test avoids a class that would retain its volume with the decrypted data.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  # The certificates and passwords that clusters reference. The controller lists and watches each by name (fieldSelector
  # metadata.name) and reads no other Secrets. Users choose the names, so resourceNames cannot restrict this rule. To
  # grant less, remove it and bind a Role with the same rule in each namespace that has clusters or EtcdUsers.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [list, watch]
  # The controller's copies of those Secrets, which have their own type. secret-policy.yaml denies writes to all other
  # Secrets, except for setting the owners of those issued by cert-manager so that they are deleted with their cluster.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, patch]
  # To delete those Secrets in a copy of a namespace; secret-policy.yaml denies it for all others. With the
  # OwnerReferencesPermissionEnforcement admission plugin, as on OpenShift, changing their owners requires it too.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [delete]
  # The controller lists the Events of a pending volume, Job or Pod, because only they show the cause.
  - apiGroups: [""]
    resources: [events]
    verbs: [create, list, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: etcd-operator-runtime
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: etcd-operator-runtime
subjects:
  - kind: ServiceAccount
    name: etcd-operator-runtime
    namespace: etcd-operator-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcd-operator-runtime
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # The main Lease, and one for each possible shard.
    resourceNames:
      - etcd-operator-runtime
      - etcd-operator-runtime-0
      - etcd-operator-runtime-1
      - etcd-operator-runtime-2
      - etcd-operator-runtime-3
      - etcd-operator-runtime-4
      - etcd-operator-runtime-5
      - etcd-operator-runtime-6
      - etcd-operator-runtime-7
      - etcd-operator-runtime-8
      - etcd-operator-runtime-9
      - etcd-operator-runtime-10
      - etcd-operator-runtime-11
      - etcd-operator-runtime-12
      - etcd-operator-runtime-13
      - etcd-operator-runtime-14
      - etcd-operator-runtime-15
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcd-operator-runtime
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcd-operator-runtime
subjects:
  - kind: ServiceAccount
    name: etcd-operator-runtime
    namespace: etcd-operator-system
---
# Users who can view a namespace can view its clusters. Crossplane grants this only through its own crossplane-view
# role.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcd-operator-view
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdclusters, etcddefragpolicies, etcddefrags, etcdmembers, etcdquorums, etcdrestores, etcdsnapshots, etcdsnapshotschedules, etcdusers]
    verbs: [get, list, watch]
---
# Users who can edit a namespace can delete a member to replace it, or annotate it to trigger a retry.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcd-operator-edit
  labels:
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdmembers]
    verbs: [patch, delete]
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcddefragpolicies, etcddefrags, etcdrestores, etcdsnapshots, etcdsnapshotschedules, etcdusers]
    verbs: [create, patch, update, delete]
---
# Everything needed to use etcd in a namespace, for users who cannot edit the rest of it. Bind it with a RoleBinding. It
# grants no access to Secrets or Pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcd-operator-tenant
rules:
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdclusters, etcddefragpolicies, etcddefrags, etcdrestores, etcdsnapshots, etcdsnapshotschedules, etcdusers]
    verbs: [get, list, watch, create, patch, update, delete]
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdclusters/scale]
    verbs: [get, patch, update]
  # The etcd-operator-guard policy denies changes to the spec.
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdmembers]
    verbs: [get, list, watch, patch, delete]
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdquorums]
    verbs: [get, list, watch]
  - apiGroups: ["", events.k8s.io]
    resources: [events]
    verbs: [get, list, watch]
