ttlSeconds: 5
requirements:
  resources:
    ConfigMap/demo-connection:
      apiVersion: v1
      kind: ConfigMap
      matchName: demo-connection
      namespace: team-a
    EtcdCertificateSet/demo:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdCertificateSet
      namespace: team-a
      matchName: demo
    EtcdDefragPolicy/demo-of-claim:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdDefragPolicy
      namespace: team-a
      matchName: demo-of-claim
    EtcdQuorum/demo:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdQuorum
      namespace: team-a
      matchName: demo
    EtcdSnapshotSchedule/demo:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdSnapshotSchedule
      namespace: team-a
      matchName: demo
    EtcdSnapshotSchedule/demo-second:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdSnapshotSchedule
      namespace: team-a
      matchName: demo-second
    NetworkPolicy/demo-members:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      matchName: demo-members
      namespace: team-a
    Service/demo:
      apiVersion: v1
      kind: Service
      matchName: demo
      namespace: team-a
    Service/demo-client:
      apiVersion: v1
      kind: Service
      matchName: demo-client
      namespace: team-a
    Service/demo-external:
      apiVersion: v1
      kind: Service
      namespace: team-a
      matchName: demo-external
    members:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdMember
      namespace: team-a
      matchLabels:
        etcd-operator.cozystack.io/cluster: demo
    namespace:
      apiVersion: v1
      kind: Namespace
      matchName: team-a
    policy-definition:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      matchName: etcdpolicies.etcd-operator.cozystack.io
    quorum:
      apiVersion: etcd-operator.cozystack.io/v1alpha2
      kind: EtcdQuorum
      matchName: demo
      namespace: team-a
notReady:
  - client-service
  - connection
  - member-0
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
    configMapName: demo-connection
  learners: 0
  members: 0/1
  phase: Pending
  readyMembers: 0
  selector: app.kubernetes.io/name=etcd,etcd-operator.cozystack.io/cluster=demo
  voters: 0
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    cost-center: "42"
    crossplane.io/composition-resource-name: client-service
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
    team: a
  name: demo-client
  namespace: team-a
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: demo
      uid: 7d2f1c52-0001-4000-8000-000000000001
spec:
  ports:
    - name: client
      port: 2379
      protocol: TCP
      targetPort: 2379
  selector:
    app.kubernetes.io/name: etcd
    etcd-operator.cozystack.io/cluster: demo
    etcd-operator.cozystack.io/role: voter
  type: ClusterIP
---
apiVersion: v1
data:
  endpoints: http://demo-client.team-a.svc:2379
kind: ConfigMap
metadata:
  annotations:
    cost-center: "42"
    crossplane.io/composition-resource-name: connection
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
    team: a
  name: demo-connection
  namespace: team-a
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: demo
      uid: 7d2f1c52-0001-4000-8000-000000000001
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  annotations:
    cost-center: "42"
    crossplane.io/composition-resource-name: member-0
    etcd-operator.cozystack.io/asked: 7a2a2982
    etcd-operator.cozystack.io/rendering: '{"template":2,"pod":"0756c9aa"}'
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
    etcd-operator.cozystack.io/member: demo-0
    team: a
  name: demo-0
  namespace: team-a
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: demo
      uid: 7d2f1c52-0001-4000-8000-000000000001
spec:
  clusterName: demo
  options:
    autoCompactionMode: periodic
    autoCompactionRetention: 1h
    maxRequestBytes: 2097152
    quotaBackendBytes: 8589934592
    snapshotCount: 10000
  storage:
    medium: ""
    retention: Retain
  template:
    metadata:
      annotations:
        cost-center: "42"
      labels:
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd
        etcd-operator.cozystack.io/cluster: demo
        etcd-operator.cozystack.io/member: demo-0
        team: a
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: disk
                    operator: In
                    values:
                      - ssd
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: etcd
                    etcd-operator.cozystack.io/cluster: demo
                topologyKey: kubernetes.io/hostname
              weight: 100
      automountServiceAccountToken: false
      containers:
        - command:
            - /usr/local/bin/etcd
            - --config-file=/etc/etcd/etcd.yaml
          image: registry.example.org/mirror/etcd:v3.5.10
          imagePullPolicy: IfNotPresent
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /metrics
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
              path: /health?serializable=true&exclude=NOSPACE&exclude=CORRUPT
              port: 2381
              scheme: HTTP
            periodSeconds: 1
            successThreshold: 1
            timeoutSeconds: 2
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 1
              memory: 2Gi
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
              path: /health?serializable=true&exclude=NOSPACE&exclude=CORRUPT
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
      imagePullSecrets:
        - name: registry
      nodeSelector:
        pool: etcd
      priorityClassName: system-cluster-critical
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      subdomain: demo
      terminationGracePeriodSeconds: 30
      tolerations:
        - effect: NoSchedule
          key: dedicated
          operator: Equal
          value: etcd
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: etcd
              etcd-operator.cozystack.io/cluster: demo
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
        - labelSelector:
            matchLabels:
              mine: "yes"
          maxSkew: 2
          topologyKey: rack
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - downwardAPI:
            items:
              - fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.annotations['etcd-operator.cozystack.io/config']
                path: etcd.yaml
          name: config
  version: 3.5.10
  volumeClaimTemplate:
    metadata:
      annotations:
        cost-center: "42"
      labels:
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd
        etcd-operator.cozystack.io/cluster: demo
        etcd-operator.cozystack.io/member: demo-0
        team: a
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 8Gi
      storageClassName: fast
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  annotations:
    cost-center: "42"
    crossplane.io/composition-resource-name: network-policy
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
    team: a
  name: demo-members
  namespace: team-a
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: demo
      uid: 7d2f1c52-0001-4000-8000-000000000001
spec:
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: etcd
              etcd-operator.cozystack.io/cluster: demo
      ports:
        - port: 2379
          protocol: TCP
        - port: 2380
          protocol: TCP
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: etcd-operator-system
      ports:
        - port: 2379
          protocol: TCP
        - port: 2381
          protocol: TCP
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: etcd-snapshot
              etcd-operator.cozystack.io/snapshot-of: demo
      ports:
        - port: 2379
          protocol: TCP
    - from:
        - podSelector:
            matchLabels:
              app: shop
        - ipBlock:
            cidr: 192.0.2.0/24
            except:
              - 192.0.2.0/28
      ports:
        - port: 2379
          protocol: TCP
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - port: 2381
          protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/name: etcd
      etcd-operator.cozystack.io/cluster: demo
  policyTypes:
    - Ingress
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    cost-center: "42"
    crossplane.io/composition-resource-name: peer-service
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
    team: a
  name: demo
  namespace: team-a
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: demo
      uid: 7d2f1c52-0001-4000-8000-000000000001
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
    etcd-operator.cozystack.io/cluster: demo
  type: ClusterIP
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdQuorum
metadata:
  annotations:
    cost-center: "42"
    crossplane.io/composition-resource-name: quorum
    etcd-operator.cozystack.io/rendering: '{"template":2,"pod":"0756c9aa"}'
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
    team: a
  name: demo
  namespace: team-a
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: demo
      uid: 7d2f1c52-0001-4000-8000-000000000001
spec:
  additionalMetadata:
    annotations:
      cost-center: "42"
    labels:
      app.kubernetes.io/name: not-etcd
      team: a
  medium: ""
  progressDeadlineSeconds: 120
  replicas: 1
  version: 3.5.10
