{{- /* In a checkout, manifests/ contains symbolic links, which Flux and some other tools skip. */}}
{{- range list "compositions" "crds" "crossplane" "monitoring" "policy" "runtime" "xrds" }}
{{- if not ($.Files.Glob (printf "manifests/%s/*.yaml" .)) }}
{{- fail (printf "this copy of the chart has no files in manifests/%s, which is a symbolic link in Git: install the packaged chart of a release, from its OCI registry or its .tgz file" .) }}
{{- end }}
{{- end }}
{{- /* Checks the prerequisites. Skipped without a connection to the cluster, as in helm template. */}}
{{- if lookup "v1" "Namespace" "" "kube-system" }}
{{- $needed := "2.4" }}
{{- if not (.Capabilities.APIVersions.Has "apiextensions.crossplane.io/v2/CompositeResourceDefinition") }}
{{- fail (printf "Crossplane 2 is not installed in this cluster: install Crossplane %s or later first (https://docs.crossplane.io)" $needed) }}
{{- end }}
{{- $account := .Values.crossplane }}
{{- $crossplane := dict }}
{{- range (lookup "apps/v1" "Deployment" $account.namespace "").items }}
{{- if eq (dig "serviceAccountName" "" .spec.template.spec) $account.serviceAccount }}{{ $crossplane = . }}{{ end }}
{{- end }}
{{- if not $crossplane }}
{{- fail (printf "no Deployment in the namespace %s runs as the ServiceAccount %s: set crossplane.namespace and crossplane.serviceAccount to match your Crossplane installation, because other accounts may not write EtcdMembers" $account.namespace $account.serviceAccount) }}
{{- end }}
{{- $image := (first $crossplane.spec.template.spec.containers).image }}
{{- $version := regexFind ":v?[0-9]+[.][0-9]+[.][0-9]+" $image | trimPrefix ":" }}
{{- if and $version (semverCompare (printf "<%s.0" $needed) $version) }}
{{- fail (printf "the Deployment %s/%s runs Crossplane %s: upgrade Crossplane to %s or later first" $account.namespace $crossplane.metadata.name $version $needed) }}
{{- end }}
{{- /* Before 3.18, Helm reports success but leaves adopted custom resources unchanged. Older versions work otherwise. */}}
{{- $helm := .Capabilities.HelmVersion.Version }}
{{- if and .Release.IsInstall (semverCompare "<3.18.0-0" $helm) }}
{{- if lookup "apiextensions.crossplane.io/v2" "CompositeResourceDefinition" "" "etcdclusters.etcd-operator.cozystack.io" }}
{{- fail (printf "Helm %s would not update the definitions of the existing installation: use Helm 3.18.5 or later" $helm) }}
{{- end }}
{{- end }}
{{- end }}
