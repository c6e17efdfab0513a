# Turns an App into a Deployment and, if it has spec.etcd, an EtcdCluster and an EtcdUser. Fill in your bucket. Each
# team's namespace needs the Secret s3 with credentials for it.
apiVersion: apiextensions.crossplane.io/v1
kind: Composition
metadata:
  name: app
spec:
  compositeTypeRef: {apiVersion: platform.example.org/v1alpha1, kind: App}
  mode: Pipeline
  pipeline:
    - step: render
      functionRef: {name: function-go-templating}
      input:
        apiVersion: gotemplating.fn.crossplane.io/v1beta1
        kind: GoTemplate
        source: Inline
        inline:
          # Every value from the App passes through toJson, so that a team cannot inject YAML.
          template: |
            {{- $app := .observed.composite.resource }}
            {{- $name := $app.metadata.name }}
            {{- $observed := .observed.resources | default dict }}
            {{- $secret := printf "%s-etcd" $name }}
            {{- with $app.spec.etcd }}
            {{- /* The observed cluster is still Ready for its previous spec when a commit is first rendered. */}}
            {{- $cluster := dig "cluster" "resource" dict $observed }}
            {{- $hasSpec := and (eq (dig "spec" "version" "" $cluster) .version) (eq (dig "spec" "storage" "size" "" $cluster) .size) }}
            {{- $isObserved := eq (dig "status" "observedGeneration" 0 $cluster | int) (dig "metadata" "generation" -1 $cluster | int) }}
            {{- $isReady := and $hasSpec $isObserved (eq (getResourceCondition "Ready" $observed.cluster).Status "True") }}
            ---
            apiVersion: etcd-operator.cozystack.io/v1alpha2
            kind: EtcdCluster
            metadata:
              # A cluster finds its retained volumes and its backups by its name, so Crossplane must not generate one.
              name: {{ toJson $name }}
              annotations:
                {{ setResourceNameAnnotation "cluster" }}
                gotemplating.fn.crossplane.io/ready: "{{ ternary "True" "False" $isReady }}"
            spec:
              version: {{ toJson .version }}
              storage: {size: {{ toJson .size }}}
              tls: {managed: true}
              auth: {enabled: true}
              backup:
                continuous: {}
                ifExists: Restore
                destination:
                  s3: {endpoint: https://s3.example.org, bucket: etcd, credentialsSecretRef: {name: s3}}
            ---
            apiVersion: etcd-operator.cozystack.io/v1alpha2
            kind: EtcdUser
            metadata:
              name: {{ toJson $name }}
              annotations:
                {{ setResourceNameAnnotation "user" }}
                gotemplating.fn.crossplane.io/ready: "{{ (getResourceCondition "Ready" $observed.user).Status }}"
            spec:
              clusterRef: {name: {{ toJson $name }}}
              login: Certificate
              permissions:
                - {prefix: {{ printf "/%s/" $name | toJson }}, access: ReadWrite}
            {{- end }}
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              name: {{ toJson $name }}
              annotations:
                {{ setResourceNameAnnotation "application" }}
                gotemplating.fn.crossplane.io/ready: "{{ (getResourceCondition "Available" $observed.application).Status }}"
            spec:
              selector:
                matchLabels: {platform.example.org/app: {{ toJson $name }}}
              template:
                metadata:
                  labels: {platform.example.org/app: {{ toJson $name }}}
                spec:
                  automountServiceAccountToken: false
                  securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
                  containers:
                    - name: app
                      image: {{ toJson $app.spec.image }}
                      command: {{ $app.spec.command | default list | toJson }}
                      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
                      {{- if $app.spec.etcd }}
                      env:
                        - {name: ETCDCTL_ENDPOINTS, valueFrom: {secretKeyRef: {name: {{ toJson $secret }}, key: endpoints}}}
                        - {name: ETCDCTL_CACERT, value: /etcd/ca.crt}
                        - {name: ETCDCTL_CERT, value: /etcd/tls.crt}
                        - {name: ETCDCTL_KEY, value: /etcd/tls.key}
                      volumeMounts: [{name: etcd, mountPath: /etcd}]
                  volumes: [{name: etcd, secret: {secretName: {{ toJson $secret }}}}]
                      {{- end }}
            ---
            # These conditions tell the team why a change has failed, and whether its data is served and backed up.
            apiVersion: meta.gotemplating.fn.crossplane.io/v1alpha1
            kind: ClaimConditions
            conditions:
              {{- range $type, $source := dict "Stalled" "Stalled" "EtcdAvailable" "Available" "BackupHealthy" "BackupHealthy" }}
              {{- $condition := dict "Status" (ternary "False" "Unknown" (eq $type "Stalled")) "Reason" "NoCluster" "Message" "" }}
              {{- if $app.spec.etcd }}{{ $condition = getResourceCondition $source $observed.cluster }}{{ end }}
              - type: {{ $type }}
                status: {{ toJson $condition.Status }}
                reason: {{ $condition.Reason | default "NotReported" | toJson }}
                message: {{ toJson $condition.Message }}
              {{- end }}
    # Without this step, an edit that arrives while Crossplane reconciles the App gets the Ready of the previous spec.
    - step: current-status
      functionRef: {name: function-etcd}
      input: {apiVersion: functions.etcd-operator.cozystack.io/v1alpha1, kind: CurrentStatus}
