{{- /* Installs the same files as kustomize, through the symbolic links in manifests/. */}}
{{- /* Kustomizations are not applied, --create-namespace creates the namespace, and baseline.yaml creates the policy. */}}
{{- $omitted := list "Kustomization" "Namespace" "EtcdPolicy" }}
{{- /* These kinds require the Prometheus Operator. */}}
{{- if not .Values.monitoring.enabled }}{{ $omitted = concat $omitted (list "ServiceMonitor" "PodMonitor" "PrometheusRule") }}{{ end }}
{{- /* Kept on uninstall: deleting the definitions would delete all etcd clusters, and the policies still protect their objects. */}}
{{- $kept := list "CompositeResourceDefinition" "CustomResourceDefinition" "ValidatingAdmissionPolicy" "ValidatingAdmissionPolicyBinding" }}
{{- /* Argo CD and Flux do not prune them either. */}}
{{- $keep := dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false" "kustomize.toolkit.fluxcd.io/prune" "disabled" }}
{{- range $path, $_ := .Files.Glob "manifests/*/*.yaml" }}
{{- range splitList "\n---\n" (include "etcd-operator.manifest" (list $ $path)) }}
{{- $object := fromYaml . }}
{{- if not (has $object.kind $omitted) }}
{{- include "etcd-operator.change" (dict "root" $ "object" $object) }}
{{- $chosen := hasPrefix "monitoring.coreos.com/" $object.apiVersion | ternary $.Values.monitoring.labels dict }}
{{- $_ := set $object.metadata "labels" (merge (dict "app.kubernetes.io/part-of" "etcd-operator") ($object.metadata.labels | default dict) $chosen) }}
{{- if has $object.kind $kept }}{{ $_ := set $object.metadata "annotations" $keep }}{{ end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
{{- end }}
