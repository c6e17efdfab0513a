{{- /* A manifest's text with the configured names substituted. Takes the root context and the file's path. */}}
{{- define "etcd-operator.manifest" }}
{{- $root := first . }}
{{- $crossplane := $root.Values.crossplane }}
{{- $root.Files.Get (last .)
  | replace "crossplane-system:crossplane" (printf "%s:%s" $crossplane.namespace $crossplane.serviceAccount)
  | replace "namespace: crossplane-system" (printf "namespace: %s" $crossplane.namespace)
  | replace "etcd-operator-system" $root.Release.Namespace
  | replace "ghcr.io/etcd-operator" ($root.Values.registry | default "ghcr.io/etcd-operator")
  | replace "quay.io/coreos/etcd" ($root.Values.etcdRepository | default "quay.io/coreos/etcd")
  | replace "svc.cluster.local" (printf "svc.%s" ($root.Values.clusterDomain | default "cluster.local")) }}
{{- end }}

{{- /* Applies the Pod values to a Deployment or to Crossplane's Deployment template. */}}
{{- define "etcd-operator.deployment" }}
{{- $spec := .deployment.spec }}
{{- with .values.replicas }}{{ $_ := set $spec "replicas" . }}{{ end }}
{{- $_ := mergeOverwrite (first $spec.template.spec.containers).resources .values.resources }}
{{- $_ := merge $spec.template.spec .values.pod }}
{{- if .platformUserIDs }}
{{- /* The security context must remain, because Crossplane replaces a missing one with user 2000. */}}
{{- $_ := set $spec.template.spec "securityContext" (omit $spec.template.spec.securityContext "runAsUser" "runAsGroup") }}
{{- end }}
{{- end }}

{{- /* Applies the chart values to one object from the manifests. */}}
{{- define "etcd-operator.change" }}
{{- $values := .root.Values }}
{{- $namespace := .root.Release.Namespace }}
{{- $object := .object }}
{{- $name := printf "%s/%s" $object.kind $object.metadata.name }}
{{- if eq $name "Deployment/etcd-operator-runtime" }}
{{- include "etcd-operator.deployment" (dict "deployment" $object "values" $values.runtime "platformUserIDs" $values.platformUserIDs) }}
{{- $pod := $object.spec.template.spec }}
{{- $container := first $pod.containers }}
{{- $args := $values.runtime.args }}
{{- $shards := int ($values.runtime.shards | default 1) }}
{{- if gt $shards 1 }}{{ $args = append $args (printf "--shards=%d" $shards) }}{{ end }}
{{- /* The flag may also be in runtime.args, and the last one counts. */}}
{{- range regexFindAll "--shards[= ][0-9]+" (join " " $args) -1 }}{{ $shards = int (regexFind "[0-9]+" .) }}{{ end }}
{{- if gt $shards 1 }}
{{- /* By default, enough replicas remain when one of three zones is lost. */}}
{{- $replicas := int ($values.runtime.replicas | default (div (add1 (mul $shards 3)) 2)) }}
{{- if lt $replicas $shards }}{{ fail (printf "runtime.replicas is %d, but each of the %d shards needs a replica" $replicas $shards) }}{{ end }}
{{- $_ := set $object.spec "replicas" $replicas }}
{{- $byZone := set (deepCopy (first $pod.topologySpreadConstraints)) "topologyKey" "topology.kubernetes.io/zone" }}
{{- $_ := set $pod "topologySpreadConstraints" (append $pod.topologySpreadConstraints $byZone) }}
{{- end }}
{{- with $values.runtime.maxRollouts }}{{ $args = append $args (printf "--max-rollouts=%d" (int .)) }}{{ end }}
{{- with $values.etcdRepository }}{{ $args = append $args (printf "--etcd-repository=%s" .) }}{{ end }}
{{- with $values.namespaces }}{{ $args = append $args (printf "--clusters=@(%s)/*" (join "|" .)) }}{{ end }}
{{- if $values.nodeIdentity }}{{ $args = append $args "--node-identity" }}{{ end }}
{{- if $values.platformUserIDs }}{{ $args = append $args "--platform-user-ids" }}{{ end }}
{{- $proxy := $values.storeProxy | default dict }}
{{- with $proxy.url }}{{ $args = append $args (printf "--store-proxy=%s" .) }}{{ end }}
{{- $direct := and $proxy.url $values.clusterDomain (list "localhost" ".svc" (printf ".%s" $values.clusterDomain)) }}
{{- with $proxy.noProxy | default $direct }}{{ $args = append $args (printf "--store-no-proxy=%s" (join "," .)) }}{{ end }}
{{- with $proxy.secretName }}{{ $args = append $args (printf "--store-proxy-secret=%s" .) }}{{ end }}
{{- with $args }}{{ $_ := set $container "args" . }}{{ end }}
{{- $overridden := dict }}
{{- range $values.runtime.env }}{{ $_ := set $overridden .name true }}{{ end }}
{{- $env := list }}
{{- range $container.env }}{{ if not (hasKey $overridden .name) }}{{ $env = append $env . }}{{ end }}{{ end }}
{{- $env = concat $env $values.runtime.env }}
{{- with $values.tracing.endpoint }}{{ $env = append $env (dict "name" "OTEL_EXPORTER_OTLP_ENDPOINT" "value" .) }}{{ end }}
{{- $_ := set $container "env" $env }}
{{- with $values.runtime.image }}{{ $_ := set $container "image" . }}{{ end }}
{{- with $values.imagePullSecrets }}{{ $_ := set $pod "imagePullSecrets" . }}{{ end }}
{{- else if eq $name "DeploymentRuntimeConfig/function-etcd" }}
{{- include "etcd-operator.deployment" (dict "deployment" $object.spec.deploymentTemplate "values" $values.function "platformUserIDs" $values.platformUserIDs) }}
{{- else if eq $name "Function/function-etcd" }}
{{- with $values.function.package }}{{ $_ := set $object.spec "package" . }}{{ end }}
{{- with $values.imagePullSecrets }}{{ $_ := set $object.spec "packagePullSecrets" . }}{{ end }}
{{- else if eq $name "Composition/etcd-operator" }}
{{- range $object.spec.pipeline }}
{{- if and (eq .step "members") $values.etcdRepository }}{{ $_ := set .input "imageRepository" $values.etcdRepository }}{{ end }}
{{- if and (eq .step "network") (ne $namespace "etcd-operator-system") }}{{ $_ := set .input "runtimeNamespace" $namespace }}{{ end }}
{{- if and (eq .step "tls") $values.clusterDomain }}{{ $_ := set .input "clusterDomain" $values.clusterDomain }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The live baseline policy. Empty if there is none, or if Helm is not connected to a cluster. */}}
{{- define "etcd-operator.baseline" }}
{{- if .Capabilities.APIVersions.Has "etcd-operator.cozystack.io/v1alpha2/EtcdPolicy" }}
{{- lookup "etcd-operator.cozystack.io/v1alpha2" "EtcdPolicy" "" "baseline" | toYaml }}
{{- end }}
{{- end }}

{{- /* Non-empty if the given policy is unchanged since this chart created it, ignoring two defaulted fields. */}}
{{- define "etcd-operator.isOwnBaseline" }}
{{- $digest := omit (.spec | default dict) "existing" "order" | toJson | sha256sum }}
{{- if eq $digest (dig "metadata" "annotations" "etcd-operator.cozystack.io/chart-digest" "" .) }}yes{{ end }}
{{- end }}
