apiVersion: v1
kind: Namespace
metadata:
  name: $(namespace)
  labels: {pod-security.kubernetes.io/enforce: restricted}
---
# A quota on limits rejects every Pod with a container that has none.
apiVersion: v1
kind: ResourceQuota
metadata: {name: limits, namespace: $(namespace)}
spec:
  hard: {limits.cpu: "12", limits.memory: 12Gi}
---
# The maximum is per Pod, because a maximum per container becomes the default limit and would hide a missing one.
apiVersion: v1
kind: LimitRange
metadata: {name: sizes, namespace: $(namespace)}
spec:
  limits:
    - {type: Container, min: {cpu: 10m, memory: 16Mi}}
    - {type: Pod, max: {cpu: "4", memory: 4Gi}}
    - {type: PersistentVolumeClaim, min: {storage: 1Gi}}
---
apiVersion: v1
kind: Secret
metadata: {name: $(pullSecretName), namespace: $(namespace)}
type: kubernetes.io/dockerconfigjson
data: {.dockerconfigjson: $(dockerConfig)}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: restricted-profile}
webhooks:
  - name: restricted.etcd-operator.test
    clientConfig: {url: "$(webhookUrl)", caBundle: $(caBundle)}
    rules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}]
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: In, values: [$(namespace), $(operatorNamespace), crossplane-system]}
    # The function runs in Crossplane's namespace, but Crossplane itself keeps its fixed IDs.
    objectSelector:
      matchExpressions: [{key: app, operator: NotIn, values: [crossplane, crossplane-rbac-manager]}]
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 30
---
apiVersion: v1
kind: ConfigMap
metadata: {name: dns-cache, namespace: kube-system}
data:
  # Unlike the cluster's CoreDNS, this one also caches cluster.local, including NXDOMAIN, as kubeadm's did before 1.32.
  Corefile: |
    .:53 {
        errors
        ready :8181
        kubernetes cluster.local in-addr.arpa ip6.arpa {
            pods insecure
            ttl 30
        }
        cache 30
    }
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: dns-cache, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: dns-cache}}
  template:
    metadata:
      labels: {k8s-app: dns-cache}
    spec:
      serviceAccountName: coredns
      dnsPolicy: Default
      tolerations: [{key: $(taintKey), operator: Exists}]
      containers:
        - name: coredns
          image: $(corednsImage)
          imagePullPolicy: IfNotPresent
          args: [-conf, /etc/coredns/Corefile]
          readinessProbe: {httpGet: {path: /ready, port: 8181}, periodSeconds: 1, timeoutSeconds: 10}
          volumeMounts: [{name: config, mountPath: /etc/coredns}]
      volumes: [{name: config, configMap: {name: dns-cache}}]
---
apiVersion: v1
kind: Service
metadata: {name: dns-cache, namespace: kube-system}
spec:
  clusterIP: '$(dnsCacheAddress)'
  selector: {k8s-app: dns-cache}
  ports:
    - {name: dns, port: 53, protocol: UDP}
    - {name: dns-tcp, port: 53, protocol: TCP}
