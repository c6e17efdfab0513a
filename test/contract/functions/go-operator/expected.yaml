ttlSeconds: 5
requirements:
  resources:
    ConfigMap/test-connection:
      apiVersion: v1
      kind: ConfigMap
      matchName: test-connection
      namespace: default
    EtcdCertificateSet/test:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdCertificateSet
      namespace: default
      matchName: test
    EtcdDefragPolicy/test-of-claim:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdDefragPolicy
      namespace: default
      matchName: test-of-claim
    EtcdQuorum/test:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdQuorum
      namespace: default
      matchName: test
    EtcdSnapshotSchedule/test:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdSnapshotSchedule
      namespace: default
      matchName: test
    EtcdSnapshotSchedule/test-second:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdSnapshotSchedule
      namespace: default
      matchName: test-second
    NetworkPolicy/test-members:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      matchName: test-members
      namespace: default
    Service/test:
      apiVersion: v1
      kind: Service
      matchName: test
      namespace: default
    Service/test-client:
      apiVersion: v1
      kind: Service
      matchName: test-client
      namespace: default
    Service/test-external:
      apiVersion: v1
      kind: Service
      namespace: default
      matchName: test-external
    members:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdMember
      namespace: default
      matchLabels:
        etcd-operator.cozystack.io/cluster: test
    namespace:
      apiVersion: v1
      kind: Namespace
      matchName: default
    network-policies:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      namespace: default
    policy-definition:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      matchName: etcdpolicies.etcd-operator.cozystack.io
    quorum:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdQuorum
      matchName: test
      namespace: default
notReady:
  - client-service
  - connection
  - member-0
  - member-1
  - member-2
  - network-policy
  - peer-service
  - quorum
results:
  - "Successfully selected composition: etcd-operator"
---
kind: EtcdCluster
status:
  conditions:
    - observedGeneration: 1
      reason: WatchCircuitClosed
      status: "True"
      type: Responsive
    - message: No EtcdPolicy exists.
      reason: PolicyMissing
      status: Unknown
      type: PolicyCompliant
    - message: Clients need neither a certificate nor a password, so only NetworkPolicies keep others out, and the operator cannot verify that the network enforces them
      reason: ClientsNotAuthenticated
      status: Unknown
      type: Exposed
    - reason: Accepted
      status: "True"
      type: Accepted
    - message: Waiting for the operator; if this persists, check the etcd-operator-runtime Deployment.
      reason: Creating
      status: "False"
      type: Available
    - message: Waiting for the operator; if this persists, check the etcd-operator-runtime Deployment.
      reason: Creating
      status: "True"
      type: Progressing
    - message: Waiting for the operator; if this persists, check the etcd-operator-runtime Deployment.
      reason: Creating
      status: "False"
      type: Degraded
    - message: Waiting for the operator; if this persists, check the etcd-operator-runtime Deployment.
      reason: Creating
      status: "False"
      type: Stalled
    - reason: ReconcileSuccess
      status: "True"
      type: Synced
    - reason: Creating
      status: "False"
      type: Ready
  connection:
    configMapName: test-connection
  learners: 0
  members: 0/3
  phase: Pending
  readyMembers: 0
  selector: app.kubernetes.io/name=etcd,etcd-operator.cozystack.io/cluster=test
  voters: 0
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    crossplane.io/composition-resource-name: client-service
  labels:
    app.kubernetes.io/instance: test
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: test
    etcd-operator.cozystack.io/cluster: test
    team: platform
  name: test-client
  namespace: default
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: test
      uid: 7d2f1c52-0001-4000-8000-000000000002
spec:
  ports:
    - name: client
      port: 2379
      protocol: TCP
      targetPort: 2379
  selector:
    app.kubernetes.io/name: etcd
    etcd-operator.cozystack.io/cluster: test
    etcd-operator.cozystack.io/role: voter
  type: ClusterIP
---
apiVersion: v1
data:
  endpoints: http://test-client.default.svc:2379
kind: ConfigMap
metadata:
  annotations:
    crossplane.io/composition-resource-name: connection
  labels:
    app.kubernetes.io/instance: test
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: test
    etcd-operator.cozystack.io/cluster: test
    team: platform
  name: test-connection
  namespace: default
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: test
      uid: 7d2f1c52-0001-4000-8000-000000000002
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  annotations:
    crossplane.io/composition-resource-name: member-0
    etcd-operator.cozystack.io/asked: 2fe419b5
    etcd-operator.cozystack.io/rendering: '{"template":2,"pod":"28105a47"}'
  labels:
    app.kubernetes.io/instance: test
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: test
    etcd-operator.cozystack.io/cluster: test
    etcd-operator.cozystack.io/member: test-0
    team: platform
  name: test-0
  namespace: default
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: test
      uid: 7d2f1c52-0001-4000-8000-000000000002
spec:
  clusterName: test
  options:
    quotaBackendBytes: 1073741824
  storage:
    medium: ""
    retainFor: 3d
    retention: Delete
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: test
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd
        etcd-operator.cozystack.io/cluster: test
        etcd-operator.cozystack.io/member: test-0
        team: platform
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: etcd
                    etcd-operator.cozystack.io/cluster: test
                topologyKey: kubernetes.io/hostname
              weight: 100
      automountServiceAccountToken: false
      containers:
        - command:
            - /usr/local/bin/etcd
            - --config-file=/etc/etcd/etcd.yaml
          image: quay.io/coreos/etcd:v3.5.17
          imagePullPolicy: IfNotPresent
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /livez?exclude=serializable_read
              port: 2381
              scheme: HTTP
            periodSeconds: 10
            successThreshold: 1
            timeoutSeconds: 5
          name: etcd
          ports:
            - containerPort: 2379
              name: client
              protocol: TCP
            - containerPort: 2380
              name: peer
              protocol: TCP
            - containerPort: 2381
              name: metrics
              protocol: TCP
          readinessProbe:
            failureThreshold: 5
            httpGet:
              path: /readyz
              port: 2381
              scheme: HTTP
            periodSeconds: 1
            successThreshold: 1
            timeoutSeconds: 2
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            privileged: false
            readOnlyRootFilesystem: true
          startupProbe:
            failureThreshold: 600
            httpGet:
              path: /livez
              port: 2381
              scheme: HTTP
            periodSeconds: 1
            successThreshold: 1
            timeoutSeconds: 2
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - mountPath: /etc/etcd
              name: config
              readOnly: true
            - mountPath: /var/lib/etcd
              name: data
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      subdomain: test
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: etcd
              etcd-operator.cozystack.io/cluster: test
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - downwardAPI:
            items:
              - fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.annotations['etcd-operator.cozystack.io/config']
                path: etcd.yaml
          name: config
  version: 3.5.17
  volumeClaimTemplate:
    metadata:
      labels:
        app.kubernetes.io/instance: test
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd
        etcd-operator.cozystack.io/cluster: test
        etcd-operator.cozystack.io/member: test-0
        team: platform
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 2Gi
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  annotations:
    crossplane.io/composition-resource-name: member-1
    etcd-operator.cozystack.io/asked: b14f6e51
    etcd-operator.cozystack.io/rendering: '{"template":2,"pod":"28105a47"}'
  labels:
    app.kubernetes.io/instance: test
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: test
    etcd-operator.cozystack.io/cluster: test
    etcd-operator.cozystack.io/member: test-1
    team: platform
  name: test-1
  namespace: default
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: test
      uid: 7d2f1c52-0001-4000-8000-000000000002
spec: (same as test-0, except for the name)
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  annotations:
    crossplane.io/composition-resource-name: member-2
    etcd-operator.cozystack.io/asked: e355b4d5
    etcd-operator.cozystack.io/rendering: '{"template":2,"pod":"28105a47"}'
  labels:
    app.kubernetes.io/instance: test
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: test
    etcd-operator.cozystack.io/cluster: test
    etcd-operator.cozystack.io/member: test-2
    team: platform
  name: test-2
  namespace: default
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: test
      uid: 7d2f1c52-0001-4000-8000-000000000002
spec: (same as test-0, except for the name)
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  annotations:
    crossplane.io/composition-resource-name: network-policy
  labels:
    app.kubernetes.io/instance: test
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: test
    etcd-operator.cozystack.io/cluster: test
    team: platform
  name: test-members
  namespace: default
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: test
      uid: 7d2f1c52-0001-4000-8000-000000000002
spec:
  ingress:
    - from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: etcd-operator-system
    - ports:
        - port: 2381
          protocol: TCP
  podSelector:
    matchExpressions:
      - key: etcd-operator.cozystack.io/member
        operator: Exists
    matchLabels:
      app.kubernetes.io/name: etcd
      etcd-operator.cozystack.io/cluster: test
  policyTypes:
    - Ingress
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    crossplane.io/composition-resource-name: peer-service
  labels:
    app.kubernetes.io/instance: test
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: test
    etcd-operator.cozystack.io/cluster: test
    team: platform
  name: test
  namespace: default
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: test
      uid: 7d2f1c52-0001-4000-8000-000000000002
spec:
  clusterIP: None
  ports:
    - name: client
      port: 2379
      protocol: TCP
      targetPort: 2379
    - name: peer
      port: 2380
      protocol: TCP
      targetPort: 2380
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: etcd
    etcd-operator.cozystack.io/cluster: test
  type: ClusterIP
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdQuorum
metadata:
  annotations:
    crossplane.io/composition-resource-name: quorum
    etcd-operator.cozystack.io/rendering: '{"template":2,"pod":"28105a47"}'
  labels:
    app.kubernetes.io/instance: test
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: test
    etcd-operator.cozystack.io/cluster: test
    team: platform
  name: test
  namespace: default
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: test
      uid: 7d2f1c52-0001-4000-8000-000000000002
spec:
  additionalMetadata:
    labels:
      team: platform
  medium: ""
  replicas: 3
  version: 3.5.17
