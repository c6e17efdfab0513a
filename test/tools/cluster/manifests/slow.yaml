apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: $(slowClass)}
provisioner: $(provisioner)
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: slow-profile}
webhooks:
  - name: slow.etcd-operator.test
    clientConfig: {url: "$(webhookUrl)", caBundle: $(caBundle)}
    rules:
      - {operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}
      - {operations: [UPDATE], apiGroups: [""], apiVersions: [v1], resources: [nodes/status]}
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 30
