# The platform's own kind: an application that can ask for an etcd cluster. See docs/guides/compositions.md.
apiVersion: apiextensions.crossplane.io/v2
kind: CompositeResourceDefinition
metadata:
  name: apps.platform.example.org
spec:
  group: platform.example.org
  names: {kind: App, plural: apps}
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      referenceable: true
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [image]
              properties:
                image: {type: string}
                command: {type: array, items: {type: string}}
                etcd:
                  description: An etcd cluster for this application alone. Removing the field deletes the cluster.
                  type: object
                  required: [version]
                  properties:
                    version: {type: string}
                    size: {type: string, default: 8Gi}
