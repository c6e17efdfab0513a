apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: certificates.cert-manager.io
spec:
  versions:
    - {name: v1, served: true}
status:
  conditions:
    - {type: Established, status: "True", reason: InitialNamesAccepted, message: ""}
