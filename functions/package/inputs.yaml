# Input schemas for the package's steps. Crossplane does not install them, but tools use them to validate Compositions.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: members.functions.etcd-operator.cozystack.io
spec:
  group: functions.etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: Members
    listKind: MembersList
    plural: members
    singular: members
    categories: [crossplane]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: The step that renders the EtcdQuorum and one EtcdMember per slot.
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            renderVersion:
              type: integer
              minimum: 1
              default: 1
              description: >-
                Version of the contract between the Composition and the function. Newer packages still support older
                versions, so upgrading the package changes no running cluster.
            imageRepository:
              type: string
              minLength: 1
              maxLength: 512
              description: >-
                Image repository, without a tag, for clusters that do not set one. Defaults to
                quay.io/coreos/etcd.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networks.functions.etcd-operator.cozystack.io
spec:
  group: functions.etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: Network
    listKind: NetworkList
    plural: networks
    singular: network
    categories: [crossplane]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: The step that renders the peer and client Services and the NetworkPolicy.
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            renderVersion:
              type: integer
              minimum: 1
              default: 1
              description: >-
                Version of the contract between the Composition and the function. Newer packages still support older
                versions, so upgrading the package changes no running cluster.
            runtimeNamespace:
              type: string
              minLength: 1
              maxLength: 63
              description: >-
                The operator's namespace, which NetworkPolicies admit. Defaults to etcd-operator-system.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: certificates.functions.etcd-operator.cozystack.io
spec:
  group: functions.etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: Certificates
    listKind: CertificatesList
    plural: certificates
    singular: certificates
    categories: [crossplane]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: The step that renders cert-manager Certificates from an EtcdCertificateSet.
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            renderVersion:
              type: integer
              minimum: 1
              default: 1
              description: >-
                Version of the contract between the Composition and the function. Newer packages still support older
                versions, so upgrading the package changes no running cluster.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tls.functions.etcd-operator.cozystack.io
spec:
  group: functions.etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: Tls
    listKind: TlsList
    plural: tls
    singular: tls
    categories: [crossplane]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: The step that renders the EtcdCertificateSet and the connection ConfigMap.
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            renderVersion:
              type: integer
              minimum: 1
              default: 1
              description: >-
                Version of the contract between the Composition and the function. Newer packages still support older
                versions, so upgrading the package changes no running cluster.
            clusterDomain:
              type: string
              minLength: 1
              maxLength: 253
              description: >-
                DNS domain of the Kubernetes cluster, for the fully qualified names in certificates. If unset, they get
                cluster.local and the domain that the function's Pod searches.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: statuses.functions.etcd-operator.cozystack.io
spec:
  group: functions.etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: Status
    listKind: StatusList
    plural: statuses
    singular: status
    categories: [crossplane]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: The step that sets the EtcdCluster's status, conditions and readiness.
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            renderVersion:
              type: integer
              minimum: 1
              default: 1
              description: >-
                Version of the contract between the Composition and the function. Newer packages still support older
                versions, so upgrading the package changes no running cluster.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: policies.functions.etcd-operator.cozystack.io
spec:
  group: functions.etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: Policy
    listKind: PolicyList
    plural: policies
    singular: policy
    categories: [crossplane]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: The step that computes the effective spec from the EtcdPolicies and enforces their limits.
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            renderVersion:
              type: integer
              minimum: 1
              default: 1
              description: >-
                Version of the contract between the Composition and the function. Newer packages still support older
                versions, so upgrading the package changes no running cluster.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: overrides.functions.etcd-operator.cozystack.io
spec:
  group: functions.etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: Overrides
    listKind: OverridesList
    plural: overrides
    singular: override
    categories: [crossplane]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: The step that applies EtcdPolicy patches to the objects from all earlier steps.
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            renderVersion:
              type: integer
              minimum: 1
              default: 1
              description: >-
                Version of the contract between the Composition and the function. Newer packages still support older
                versions, so upgrading the package changes no running cluster.
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: currentstatuses.functions.etcd-operator.cozystack.io
spec:
  group: functions.etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: CurrentStatus
    listKind: CurrentStatusList
    plural: currentstatuses
    singular: currentstatus
    categories: [crossplane]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: The last step of your own Composition. It keeps Crossplane from reporting Ready for an edit that no step has seen.
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
