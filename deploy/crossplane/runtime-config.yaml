# Settings of the function's Pods. After a change here, Kubernetes starts new Pods before it stops the old ones.
#
# A new package makes a new revision. Crossplane deletes the Deployment of the old revision before the new Pods serve. Claims
# then have Unknown conditions for about ten seconds, and nothing else changes. During this time the old Pods still answer on
# open connections, although they have left the Service. Otherwise a call would hang for two minutes.
apiVersion: pkg.crossplane.io/v1beta1
kind: DeploymentRuntimeConfig
metadata:
  name: function-etcd
  labels:
    app.kubernetes.io/part-of: etcd-operator
spec:
  deploymentTemplate:
    spec:
      # While no Pod of the function runs, no claim is carried out. Running etcd clusters are not affected.
      replicas: 2
      strategy:
        type: RollingUpdate
        rollingUpdate:
          maxSurge: 1
          maxUnavailable: 0
      selector: {}
      template:
        metadata:
          labels:
            # Crossplane's own label has the name of the Function, which is another one beside the Configuration package.
            app.kubernetes.io/component: function-etcd
        spec:
          automountServiceAccountToken: false
          terminationGracePeriodSeconds: 40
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
                  app.kubernetes.io/component: function-etcd
          containers:
            # Crossplane looks for a container with this name, and adds image, certificates and the other ports.
            - name: package-runtime
              args: [--linger-seconds=20]
              env:
                # Each call leaves only garbage. With a small limit for young objects, V8 frees it often, and memory does not grow.
                - {name: NODE_OPTIONS, value: --max-semi-space-size=2}
                - {name: MALLOC_ARENA_MAX, value: "1"}
              ports:
                - name: health
                  containerPort: 8081
              # By HTTP, since the kubelet has no client certificate.
              startupProbe:
                httpGet: {path: /readyz, port: health}
                periodSeconds: 1
                timeoutSeconds: 3
                failureThreshold: 60
              readinessProbe:
                httpGet: {path: /readyz, port: health}
                periodSeconds: 5
                timeoutSeconds: 3
              livenessProbe:
                httpGet: {path: /healthz, port: health}
                periodSeconds: 20
                timeoutSeconds: 5
                failureThreshold: 3
              resources:
                requests:
                  cpu: 20m
                  memory: 96Mi
                # Measured: 131 MB with 20 calls at once for the longest allowed spec. Requests may be almost twice as large.
                limits:
                  memory: 256Mi
              securityContext:
                allowPrivilegeEscalation: false
                privileged: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
