#!/bin/sh
# Installs or upgrades the etcd operator in the current kubectl context, and returns once EtcdClusters can be created.
# Crossplane and cert-manager are installed from their own charts if they are absent, and are never changed otherwise.
#
#   sh install.sh [--set KEY=VALUE]... [--values FILE]...   values for the operator's chart
#   sh install.sh --prerequisites                           only Crossplane and cert-manager
#
# For a mirror, set OPERATOR_CHART, CROSSPLANE_CHART and CERT_MANAGER_CHART to a URL, a file or a directory.
set -eu

version=1.0.0-rc.1
crossplane_version=2.4.0
cert_manager_version=v1.20.2
: "${OPERATOR_CHART:=oci://ghcr.io/etcd-operator/etcd-operator}"
: "${CROSSPLANE_CHART:=https://charts.crossplane.io/stable/crossplane-$crossplane_version.tgz}"
: "${CERT_MANAGER_CHART:=oci://quay.io/jetstack/charts/cert-manager}"
clusters=etcdclusters.etcd-operator.cozystack.io

fail() {
  echo "error: $*" >&2
  exit 1
}

# Sets $found. It must not run in a condition, where an unreachable API server would look like an absent object.
find_objects() {
  found=$(kubectl get "$@" --ignore-not-found --output=name)
}

# Repeats a command for up to five minutes, and shows its output only if the last attempt fails.
retry() {
  deadline=$(($(date +%s) + 300))
  until output=$("$@" 2>&1); do
    [ "$(date +%s)" -lt "$deadline" ] || fail "$output"
    sleep 2
  done
}

is_established() {
  kubectl wait "$1" --for=condition=Established --timeout=10s
}

# A denial by one of the user's policies shows that the API works, too.
accepts_cluster() {
  echo '{"apiVersion":"etcd-operator.cozystack.io/v1alpha2","kind":"EtcdCluster","metadata":{"generateName":"probe-"},"spec":{"version":"3.6.16"}}' |
    kubectl create --dry-run=server --namespace=etcd-operator-system --filename=- 2>&1 |
    awk '{ print } /created|denied request: EtcdPolicy/ { answered = 1 } END { exit !answered }'
}

for argument; do
  case $argument in
    --kube* | --namespace* | -n) fail "$argument is not supported; select the cluster with KUBECONFIG or kubectl config use-context" ;;
  esac
done
for program in kubectl helm; do
  command -v "$program" >/dev/null || fail "$program is not installed"
done
HELM_KUBECONTEXT=$(kubectl config current-context)
export HELM_KUBECONTEXT
echo "Installing into the context $HELM_KUBECONTEXT."

find_objects crd "$clusters"
if [ -n "$found" ]; then
  owner=$(kubectl get crd "$clusters" --output='jsonpath={.metadata.ownerReferences[*].kind}')
  [ "$owner" = CompositeResourceDefinition ] ||
    fail "cozystack/etcd-operator has run in this cluster; see docs/guides/migration.md for how to replace it"
  find_objects deployments --all-namespaces \
    --field-selector=metadata.name=etcd-operator-runtime,metadata.namespace!=etcd-operator-system
  [ -n "$found" ] || find_objects configurations.pkg.crossplane.io --selector=app.kubernetes.io/part-of=etcd-operator
  [ -z "$found" ] ||
    fail "the operator is installed in another namespace or as a Configuration; upgrade it the way it was installed"
fi

# Crossplane creates its CRDs when it first starts, so an interrupted installation may have only the Deployment.
find_objects crd compositeresourcedefinitions.apiextensions.crossplane.io
[ -n "$found" ] || find_objects deployments --all-namespaces --selector=app=crossplane
if [ -n "$found" ]; then
  echo "Crossplane is already installed, and is left as it is."
else
  echo "Installing Crossplane $crossplane_version."
  helm install crossplane "$CROSSPLANE_CHART" --namespace=crossplane-system --create-namespace --wait >/dev/null
fi

find_objects crd certificates.cert-manager.io
if [ -n "$found" ]; then
  echo "cert-manager is already installed, and is left as it is."
else
  echo "Installing cert-manager $cert_manager_version."
  helm install cert-manager "$CERT_MANAGER_CHART" --version="$cert_manager_version" --set=crds.enabled=true \
    --namespace=cert-manager --create-namespace --wait >/dev/null
fi

retry is_established crd/compositeresourcedefinitions.apiextensions.crossplane.io
retry is_established crd/functions.pkg.crossplane.io
[ "${1:-}" != --prerequisites ] || exit 0

case $(helm version --short) in
  v3.*) ;;
  *) set -- --server-side=true --force-conflicts "$@" ;;
esac
echo "Installing the etcd operator $version."
helm upgrade --install etcd-operator "$OPERATOR_CHART" --version="$version" --namespace=etcd-operator-system \
  --create-namespace --take-ownership --reset-then-reuse-values --wait "$@" >/dev/null

retry is_established "xrd/$clusters"
retry is_established xrd/etcdcertificatesets.etcd-operator.cozystack.io
retry kubectl wait function.pkg --selector=app.kubernetes.io/part-of=etcd-operator --for=condition=Healthy --timeout=10s
retry accepts_cluster
echo "The etcd operator is ready."
