{{- /* A hook, because the policy cannot be created until the API server serves EtcdPolicy. */}}
{{- if ne .Values.baseline "None" }}
{{- $policy := include "etcd-operator.manifest" (list . "manifests/policy/baseline.yaml") | fromYaml }}
{{- $_ := set $policy.spec "mode" .Values.baseline }}
{{- $digest := $policy.spec | toJson | sha256sum }}
{{- $present := include "etcd-operator.baseline" . | fromYaml }}
{{- /* Helm deletes and recreates hooks, so render it only on a change, and never over a policy that a user created or edited. */}}
{{- $former := dig "metadata" "annotations" "etcd-operator.cozystack.io/chart-digest" "" $present }}
{{- if or (not $present) (and (include "etcd-operator.isOwnBaseline" $present) (ne $digest $former)) }}
{{- $_ := set $policy.metadata "annotations" (dict "helm.sh/hook" "post-install,post-upgrade" "etcd-operator.cozystack.io/chart-digest" $digest) }}
{{ toYaml $policy }}
{{- end }}
{{- end }}
