apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdusers.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: EtcdUser
    listKind: EtcdUserList
    plural: etcdusers
    singular: etcduser
    categories: [etcd-operator]
  versions:
    - name: v1alpha2
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Secret, type: string, jsonPath: .status.secretName}
        - {name: Cluster Namespace, type: string, priority: 1, jsonPath: .spec.clusterRef.namespace}
        - {name: Username, type: string, priority: 1, jsonPath: .status.username}
        - {name: Message, type: string, priority: 1, jsonPath: '.status.conditions[?(@.type=="Ready")].message'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: >-
            EtcdUser declares an etcd user with access to some key prefixes, and a Secret in the same namespace with
            everything that an application needs to connect. Deleting it removes the user and the Secret, but no keys.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: size(self.metadata.name) <= 63
              message: metadata.name must be at most 63 characters, because it becomes a label value
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: The user's cluster, credentials and permissions.
              required: [clusterRef, permissions]
              x-kubernetes-validations:
                - rule: self.login != 'Certificate' || !has(self.passwordSecretRef)
                  fieldPath: .passwordSecretRef
                  message: spec.passwordSecretRef cannot be combined with spec.login Certificate; remove one of them
                - rule: >-
                    self.login != 'Certificate' || !has(self.secret) || !has(self.secret.additionalKeys) ||
                    self.secret.additionalKeys.all(key, self.secret.additionalKeys[key] != 'password')
                  fieldPath: .secret.additionalKeys
                  message: spec.secret.additionalKeys refers to the password, but spec.login is Certificate; remove that entry
              properties:
                clusterRef:
                  type: object
                  description: The EtcdCluster, which must have spec.auth enabled. Immutable.
                  required: [name]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: spec.clusterRef is immutable; create another EtcdUser for another cluster
                  properties:
                    name: {type: string, maxLength: 63, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$', description: Name of the EtcdCluster.}
                    namespace:
                      type: string
                      maxLength: 63
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      description: >-
                        Namespace of the EtcdCluster. Defaults to that of the EtcdUser. A cluster in another namespace
                        must allow the user in its spec.auth.allowUsers.
                login:
                  type: string
                  enum: [Password, Certificate]
                  default: Password
                  description: >-
                    How the application authenticates. Certificate requires mutual TLS, and does not work through etcd's
                    JSON gateway. Immutable.
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: spec.login is immutable; create another EtcdUser for the other kind of login
                passwordSecretRef:
                  type: object
                  description: >-
                    Secret in the same namespace with the password in its password key. It must have the label
                    etcd-operator.cozystack.io/password-for with the name of this EtcdUser. If unset, the operator
                    generates a password.
                  required: [name]
                  properties:
                    name: {type: string, maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$', description: Name of the Secret.}
                validUntil:
                  type: string
                  format: date-time
                  description: >-
                    When the user expires, such as 2030-01-31T17:00:00Z. The operator then removes it from etcd. By
                    default, it does not expire.
                permissions:
                  type: array
                  description: The keys that the user may access. An empty list revokes all access.
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [prefix]
                  items:
                    type: object
                    required: [prefix]
                    properties:
                      prefix:
                        type: string
                        maxLength: 256
                        description: Key prefix. It must end in a slash, because /a would also cover /ab.
                        x-kubernetes-validations:
                          - rule: self.endsWith('/')
                            message: spec.permissions[].prefix must end in a slash, because /a would also cover /ab; add one
                          - rule: self.matches('^[!-~]*$')
                            message: spec.permissions[].prefix must be printable ASCII without spaces; remove the other characters
                      access: {type: string, enum: [Read, ReadWrite], default: ReadWrite, description: 'Read allows reads and watches, and ReadWrite also writes and deletions.'}
                secret:
                  type: object
                  description: >-
                    The Secret that the operator creates. It has the keys endpoints, hosts, username and ca.crt, with a
                    password login also password, and with mutual TLS also tls.crt and tls.key.
                  properties:
                    name:
                      type: string
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      description: Name of the Secret, which must not exist yet. Defaults to <name>-etcd.
                      x-kubernetes-validations:
                        - rule: "!self.endsWith('-in-use')"
                          message: spec.secret.name must not end in -in-use, which is reserved for the Secrets of clusters; choose another name
                    additionalKeys:
                      type: object
                      maxProperties: 16
                      description: >-
                        More keys for applications that expect other names. Each entry maps a new key to the key whose
                        value it repeats, such as etcd-client-ca.crt to ca.crt.
                      x-kubernetes-validations:
                        - rule: self.all(key, size(key) <= 253 && key.matches('^[.]?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$'))
                          message: spec.secret.additionalKeys has an invalid key; use at most 253 letters, digits, '-', '_' and '.'
                        - rule: self.all(key, !(key in ['endpoints', 'hosts', 'username', 'password', 'ca.crt', 'tls.crt', 'tls.key']))
                          message: spec.secret.additionalKeys cannot replace a standard key; write the new key on the left and the standard key on the right
                      additionalProperties: {type: string, enum: [endpoints, hosts, username, password, ca.crt, tls.crt, tls.key], description: The key to repeat.}
                    labels:
                      type: object
                      maxProperties: 32
                      description: Labels of the Secret.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: spec.secret.labels has an invalid key; use letters, digits, '-', '_' and '.', with an optional DNS prefix and '/'
                        - rule: self.all(key, !key.startsWith('etcd-operator.cozystack.io/'))
                          message: spec.secret.labels must not have keys under etcd-operator.cozystack.io; remove them
                      additionalProperties: {type: string, maxLength: 63, pattern: '^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$', description: Label value.}
                    annotations:
                      type: object
                      maxProperties: 32
                      description: Annotations of the Secret.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: spec.secret.annotations has an invalid key; use letters, digits, '-', '_' and '.', with an optional DNS prefix and '/'
                        - rule: self.all(key, !key.startsWith('etcd-operator.cozystack.io/'))
                          message: spec.secret.annotations must not have keys under etcd-operator.cozystack.io; remove them
                      additionalProperties: {type: string, maxLength: 1024, description: Annotation value.}
            status:
              type: object
              description: What is in force, which differs from the spec while a change is rejected.
              properties:
                username: {type: string, description: 'Name of the etcd user, and the common name of its certificate: <namespace>/<name>.'}
                secretName: {type: string, description: The Secret that the operator keeps up to date.}
                grants:
                  type: array
                  description: The permissions in force.
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [prefix, access]
                    properties:
                      prefix: {type: string, description: Key prefix.}
                      access: {type: string, enum: [Read, ReadWrite], description: Read or ReadWrite.}
                certificateNotAfter: {type: string, format: date-time, description: When the client certificate in the Secret expires.}
                observedGeneration: {type: integer, format: int64, description: The metadata.generation that this status reflects.}
                conditions:
                  type: array
                  description: Ready and Accepted.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, lastTransitionTime]
                    properties:
                      type: {type: string, description: Ready or Accepted.}
                      status: {type: string, enum: ['True', 'False', Unknown], description: 'True, False or Unknown.'}
                      reason: {type: string, description: 'Machine-readable reason, also used in Events, logs and metrics.'}
                      message: {type: string, description: Human-readable details and next steps.}
                      lastTransitionTime: {type: string, format: date-time, description: When the status last changed.}
                      observedGeneration: {type: integer, format: int64, description: The metadata.generation that the condition reflects.}
