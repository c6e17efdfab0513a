apiVersion: apiextensions.crossplane.io/v2
kind: CompositeResourceDefinition
metadata:
  name: etcdcertificatesets.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: EtcdCertificateSet
    listKind: EtcdCertificateSetList
    plural: etcdcertificatesets
    singular: etcdcertificateset
    categories: [etcd-operator]
  defaultCompositionRef:
    name: etcd-operator-certificates
  versions:
    - name: v1alpha2
      served: true
      referenceable: true
      # Crossplane appends SYNCED, READY, COMPOSITION and AGE.
      additionalPrinterColumns:
        - {name: REASON, type: string, jsonPath: '.status.conditions[?(@.type=="CertificatesReady")].reason', description: State of the certificates.}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            EtcdCertificateSet lists the cert-manager Certificates of one etcd cluster. It is managed by the operator;
            do not edit it. It is a separate resource so that a missing cert-manager cannot block the EtcdCluster and
            frequent Certificate updates cannot slow it down.
          properties:
            spec:
              type: object
              required: [certificates]
              description: Desired certificates.
              properties:
                managedCAs:
                  type: boolean
                  description: >-
                    Also creates the self-signed CAs and Issuers <name>-managed-client-ca and <name>-managed-peer-ca, if
                    a certificate refers to them.
                certificates:
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  description: Certificates to create.
                  items:
                    type: object
                    required: [name, spec]
                    description: A Certificate.
                    properties:
                      name: {type: string, minLength: 1, maxLength: 253, description: Name of the Certificate.}
                      labels:
                        type: object
                        description: Labels to set.
                        additionalProperties: {type: string, description: Label value.}
                      annotations:
                        type: object
                        description: Annotations to set.
                        additionalProperties: {type: string, description: Annotation value.}
                      # Limited to the fields that the operator writes. With the full Certificate spec, an EtcdCertificateSet
                      # could use isCA to obtain a CA certificate from an issuer.
                      spec:
                        type: object
                        required: [secretName, issuerRef, usages]
                        description: The supported subset of a cert-manager.io/v1 Certificate spec.
                        properties:
                          secretName: {type: string, minLength: 1, maxLength: 253, description: Secret for the certificate.}
                          secretTemplate:
                            type: object
                            description: Metadata of the Secret.
                            properties:
                              labels:
                                type: object
                                description: Labels to set.
                                additionalProperties: {type: string, description: Label value.}
                              annotations:
                                type: object
                                description: Annotations to set.
                                additionalProperties: {type: string, description: Annotation value.}
                          issuerRef:
                            type: object
                            required: [name]
                            description: Issuer of the certificate.
                            properties:
                              group: {type: string, maxLength: 253, description: API group of the issuer.}
                              kind: {type: string, maxLength: 63, description: Kind of the issuer.}
                              name: {type: string, minLength: 1, maxLength: 253, description: Name of the issuer.}
                          commonName: {type: string, maxLength: 64, description: Common name.}
                          dnsNames:
                            type: array
                            maxItems: 64
                            description: DNS names.
                            items: {type: string, maxLength: 253, description: A DNS name.}
                          ipAddresses:
                            type: array
                            maxItems: 64
                            description: IP addresses.
                            items: {type: string, maxLength: 45, description: An IP address.}
                          usages:
                            type: array
                            minItems: 1
                            maxItems: 4
                            description: Key usages.
                            items:
                              type: string
                              enum: [digital signature, key encipherment, server auth, client auth]
                              description: A key usage.
                          privateKey:
                            type: object
                            description: Private key options.
                            properties:
                              algorithm: {type: string, enum: [ECDSA, RSA], description: Key algorithm.}
                              size: {type: integer, format: int32, description: Key size in bits.}
                              encoding: {type: string, enum: [PKCS8], description: Key encoding.}
                              rotationPolicy: {type: string, enum: [Always], description: Each renewal generates a new key.}
                          duration: {type: string, maxLength: 32, description: Certificate lifetime.}
                          renewBefore: {type: string, maxLength: 32, description: How long before expiry to renew.}
                          revisionHistoryLimit: {type: integer, format: int32, description: Number of CertificateRequests to keep.}
            status:
              type: object
              description: State of the certificates. Crossplane adds the conditions.
              properties:
                takenNames:
                  type: array
                  items: {type: string}
                  description: Unrelated Certificates that have a name in spec.certificates, as Kind/name.
                unissued:
                  type: object
                  description: The first required Certificate that is not ready, once that has lasted 30 seconds.
                  properties:
                    name: {type: string, description: Name of the Certificate.}
                    since: {type: string, format: date-time, description: Since when it has not been ready.}
                    missingIssuer: {type: string, description: 'Its Issuer or ClusterIssuer as Kind/name, if that does not exist.'}
