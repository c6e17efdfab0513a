apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcd-operator-runtime
spec:
  # One replica is the leader. The standby has warm caches and takes over within the lease duration of 15 s.
  replicas: 2
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-operator-runtime
  template:
    metadata:
      labels:
        app.kubernetes.io/name: etcd-operator-runtime
        app.kubernetes.io/part-of: etcd-operator
    spec:
      serviceAccountName: etcd-operator-runtime
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: etcd-operator-runtime
      containers:
        - name: runtime
          image: ghcr.io/etcd-operator/etcd-operator-runtime:v1.0.0-rc.3
          imagePullPolicy: IfNotPresent
          env:
            # The replica's identity in the leader election Lease.
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # Under a small memory limit V8 picks 1 MiB, and a busy controller spends a quarter of its time collecting.
            - {name: NODE_OPTIONS, value: --max-semi-space-size=8}
            # These make glibc return freed memory, such as that of large list responses.
            - {name: MALLOC_ARENA_MAX, value: "1"}
            - {name: MALLOC_MMAP_THRESHOLD_, value: "32768"}
          ports:
            - name: metrics
              containerPort: 8080
            - name: health
              containerPort: 8081
          # Probes every second until the first success, after which the slower probes start.
          startupProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 1
            failureThreshold: 120
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /livez, port: health}
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 3
          resources:
            requests:
              cpu: 20m
              memory: 96Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd-operator-runtime
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd-operator-runtime
---
apiVersion: v1
kind: Service
metadata:
  name: etcd-operator-runtime-metrics
  labels:
    app.kubernetes.io/name: etcd-operator-runtime
spec:
  selector:
    app.kubernetes.io/name: etcd-operator-runtime
  ports:
    - name: metrics
      port: 8080
      targetPort: metrics
