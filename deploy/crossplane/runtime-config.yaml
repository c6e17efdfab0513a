# Settings for the function's Pods. A change here rolls out new Pods before the old ones are stopped.
#
# A new package creates a new revision, and Crossplane deletes the old revision's Deployment before the new Pods are
# ready. The only effect is that EtcdClusters have Unknown conditions for about ten seconds. Meanwhile the old Pods keep
# responding on open connections after leaving the Service, because a call would otherwise hang for two minutes.
apiVersion: pkg.crossplane.io/v1beta1
kind: DeploymentRuntimeConfig
metadata:
  name: function-etcd
  labels:
    app.kubernetes.io/part-of: etcd-operator
spec:
  deploymentTemplate:
    spec:
      # Without a running function Pod, spec changes are not applied. Running etcd clusters are unaffected.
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
            # Crossplane's own label contains the Function's name, which differs when the Configuration package is used.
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
            # Crossplane finds the container by this name and adds the image, certificates and remaining ports.
            - name: package-runtime
              args: [--linger-seconds=20]
              env:
                # Calls allocate only short-lived objects, so a small young generation makes V8 collect often and keeps
                # memory flat.
                - {name: NODE_OPTIONS, value: --max-semi-space-size=2}
                - {name: MALLOC_ARENA_MAX, value: "1"}
              ports:
                - name: health
                  containerPort: 8081
              # HTTP rather than gRPC probes, because the kubelet has no client certificate.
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
                # 20 concurrent calls with the largest allowed spec use 131 MB. Requests can be almost twice that size.
                limits:
                  memory: 256Mi
              securityContext:
                allowPrivilegeEscalation: false
                privileged: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
