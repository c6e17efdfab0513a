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
    network-policies:
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      namespace: team-a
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
    configMapName: demo-connection
  learners: 0
  members: 0/3
  phase: Pending
  readyMembers: 0
  selector: app.kubernetes.io/name=etcd,etcd-operator.cozystack.io/cluster=demo
  voters: 0
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    crossplane.io/composition-resource-name: client-service
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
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
    crossplane.io/composition-resource-name: connection
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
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
    crossplane.io/composition-resource-name: member-0
    etcd-operator.cozystack.io/asked: 3b1570e2
    etcd-operator.cozystack.io/rendering: '{"template":2,"quota":62914560,"pod":"1b8f53df"}'
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
    etcd-operator.cozystack.io/member: demo-0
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
  derivedQuota: true
  options:
    quotaBackendBytes: 62914560
  storage:
    medium: Memory
    retention: Delete
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd
        etcd-operator.cozystack.io/cluster: demo
        etcd-operator.cozystack.io/member: demo-0
    spec:
      affinity:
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
          image: quay.io/coreos/etcd:v3.6.16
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
            limits:
              memory: 1536Mi
            requests:
              cpu: 500m
              memory: 1536Mi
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
      subdomain: demo
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: etcd
              etcd-operator.cozystack.io/cluster: demo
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
        - emptyDir:
            medium: Memory
            sizeLimit: 512Mi
          name: data
  version: 3.6.16
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  annotations:
    crossplane.io/composition-resource-name: member-1
    etcd-operator.cozystack.io/asked: e656898d
    etcd-operator.cozystack.io/rendering: '{"template":2,"quota":62914560,"pod":"1b8f53df"}'
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
    etcd-operator.cozystack.io/member: demo-1
  name: demo-1
  namespace: team-a
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: demo
      uid: 7d2f1c52-0001-4000-8000-000000000001
spec: (same as demo-0, except for the name)
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  annotations:
    crossplane.io/composition-resource-name: member-2
    etcd-operator.cozystack.io/asked: b3db447c
    etcd-operator.cozystack.io/rendering: '{"template":2,"quota":62914560,"pod":"1b8f53df"}'
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
    etcd-operator.cozystack.io/member: demo-2
  name: demo-2
  namespace: team-a
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCluster
      name: demo
      uid: 7d2f1c52-0001-4000-8000-000000000001
spec: (same as demo-0, except for the name)
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  annotations:
    crossplane.io/composition-resource-name: network-policy
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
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
      etcd-operator.cozystack.io/cluster: demo
  policyTypes:
    - Ingress
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    crossplane.io/composition-resource-name: peer-service
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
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
    crossplane.io/composition-resource-name: quorum
    etcd-operator.cozystack.io/rendering: '{"template":2,"quota":62914560,"pod":"1b8f53df"}'
  labels:
    app.kubernetes.io/instance: demo
    app.kubernetes.io/managed-by: etcd-operator
    app.kubernetes.io/name: etcd
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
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
  medium: Memory
  replicas: 3
  version: 3.6.16
