apiVersion: v1
kind: Namespace
metadata: {name: s3}
---
apiVersion: v1
kind: Secret
metadata: {name: s3, namespace: s3}
stringData:
  ROOT_ACCESS_KEY: $(accessKey)
  ROOT_SECRET_KEY: $(secretKey)
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: s3, namespace: s3}
spec:
  selector: {matchLabels: {app: s3}}
  template:
    metadata:
      labels: {app: s3}
    spec:
      securityContext: {runAsUser: 1000, fsGroup: 1000}
      containers:
        - name: versitygw
          image: $(image)
          imagePullPolicy: IfNotPresent
          args: [--port, ":7070", --region, $(region), posix, /data]
          envFrom: [{secretRef: {name: s3}}]
          ports: [{name: s3, containerPort: 7070}]
          readinessProbe: {tcpSocket: {port: s3}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: s3, namespace: s3}
spec:
  type: NodePort
  selector: {app: s3}
  ports: [{name: s3, port: 7070, targetPort: s3, nodePort: $(nodePort)}]
