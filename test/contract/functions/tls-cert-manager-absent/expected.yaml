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
      matchName: demo
      namespace: team-a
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
    cert-manager:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      matchName: certificates.cert-manager.io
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
  - certificates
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
    - reason: WatchCircuitClosed
      status: "True"
      type: Responsive
    - message: No EtcdPolicy exists.
      reason: PolicyMissing
      status: Unknown
      type: PolicyCompliant
    - message: spec.tls uses cert-manager, which is not installed. Running members keep their current certificates. Waiting for cert-manager to be installed.
      reason: CertManagerNotInstalled
      status: "False"
      type: CertificatesValid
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
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCertificateSet
metadata:
  annotations:
    crossplane.io/composition-resource-name: certificates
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
  certificates:
    - labels:
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd
        etcd-operator.cozystack.io/cluster: demo
      name: demo-server
      spec:
        dnsNames:
          - "*.demo.team-a.svc"
          - "*.demo.team-a.svc.cluster.local"
          - demo-client
          - demo-client.team-a
          - demo-client.team-a.svc
          - demo-client.team-a.svc.cluster.local
          - demo
          - demo.team-a
          - demo.team-a.svc
          - demo.team-a.svc.cluster.local
          - localhost
        ipAddresses:
          - 127.0.0.1
          - ::1
        issuerRef:
          group: cert-manager.io
          kind: Issuer
          name: etcd-ca
        privateKey:
          algorithm: ECDSA
          encoding: PKCS8
          rotationPolicy: Always
          size: 256
        revisionHistoryLimit: 1
        secretName: demo-server-tls
        secretTemplate:
          labels:
            app.kubernetes.io/instance: demo
            app.kubernetes.io/managed-by: etcd-operator
            app.kubernetes.io/name: etcd
            etcd-operator.cozystack.io/certificate: server
            etcd-operator.cozystack.io/cluster: demo
        usages:
          - digital signature
          - key encipherment
          - server auth
          - client auth
    - labels:
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd
        etcd-operator.cozystack.io/cluster: demo
      name: demo-peer
      spec:
        dnsNames:
          - "*.demo.team-a.svc"
          - "*.demo.team-a.svc.cluster.local"
          - demo.team-a.svc
          - demo.team-a.svc.cluster.local
        issuerRef:
          group: cert-manager.io
          kind: Issuer
          name: etcd-ca
        privateKey:
          algorithm: ECDSA
          encoding: PKCS8
          rotationPolicy: Always
          size: 256
        revisionHistoryLimit: 1
        secretName: demo-peer-tls
        secretTemplate:
          labels:
            app.kubernetes.io/instance: demo
            app.kubernetes.io/managed-by: etcd-operator
            app.kubernetes.io/name: etcd
            etcd-operator.cozystack.io/certificate: peer
            etcd-operator.cozystack.io/cluster: demo
        usages:
          - digital signature
          - key encipherment
          - server auth
          - client auth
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
  endpoints: https://demo-client.team-a.svc:2379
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
    etcd-operator.cozystack.io/asked: bf13a185
    etcd-operator.cozystack.io/rendering: '{"template":2,"quota":296747008,"pod":"9d4ac64a"}'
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
    quotaBackendBytes: 296747008
  storage:
    medium: ""
    retainFor: 3d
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
            - mountPath: /etc/etcd/tls/client
              name: client-tls
              readOnly: true
            - mountPath: /etc/etcd/tls/peer
              name: peer-tls
              readOnly: true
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
        - name: client-tls
          secret:
            defaultMode: 288
            secretName: demo-server-tls
        - name: peer-tls
          secret:
            defaultMode: 288
            secretName: demo-peer-tls
  tls:
    client:
      mutual: false
      secretName: demo-server-tls
    peer:
      secretName: demo-peer-tls
  version: 3.6.16
  volumeClaimTemplate:
    metadata:
      labels:
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: etcd-operator
        app.kubernetes.io/name: etcd
        etcd-operator.cozystack.io/cluster: demo
        etcd-operator.cozystack.io/member: demo-0
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 1Gi
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  annotations:
    crossplane.io/composition-resource-name: member-1
    etcd-operator.cozystack.io/asked: 77e55ebf
    etcd-operator.cozystack.io/rendering: '{"template":2,"quota":296747008,"pod":"9d4ac64a"}'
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
    etcd-operator.cozystack.io/asked: 65289f51
    etcd-operator.cozystack.io/rendering: '{"template":2,"quota":296747008,"pod":"9d4ac64a"}'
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
    etcd-operator.cozystack.io/rendering: '{"template":2,"quota":296747008,"pod":"9d4ac64a"}'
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
  medium: ""
  replicas: 3
  tls:
    client:
      mutual: false
      serverSecretName: demo-server-tls
      source: CertManager
    peer:
      secretName: demo-peer-tls
      source: CertManager
  version: 3.6.16
