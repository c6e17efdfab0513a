apiVersion: v1
kind: Namespace
metadata: {name: $(namespace)}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: registry, namespace: $(namespace)}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: registry}}
  template:
    metadata:
      labels: {app: registry}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
        # Reachable only through kubectl port-forward. Otherwise any Pod could replace the controller image and gain its
        # permissions.
        - name: push
          image: $(image)
          env: [{name: REGISTRY_HTTP_ADDR, value: "127.0.0.1:5001"}]
          volumeMounts: [{name: images, mountPath: /var/lib/registry}]
          securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        - name: pull
          image: $(image)
          readinessProbe: {tcpSocket: {port: 5000}, initialDelaySeconds: 2, periodSeconds: 2}
          volumeMounts: [{name: images, mountPath: /var/lib/registry, readOnly: true}]
          securityContext: *restricted
      volumes: [{name: images, emptyDir: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: registry, namespace: $(namespace)}
spec:
  type: NodePort
  selector: {app: registry}
  ports: [{port: 5000}]
