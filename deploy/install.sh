#!/bin/sh
# Installs or upgrades the etcd operator in the current kubectl context, and returns once EtcdClusters can be created.
# Crossplane and cert-manager are installed from their own charts if they are absent, and are never changed otherwise.
#
#   sh install.sh [--set KEY=VALUE]... [--values FILE]...   values for the operator's chart
#   sh install.sh --prerequisites                           only Crossplane and cert-manager
#   sh install.sh --check                                   only check the tools and the cluster
#
# For a mirror, set OPERATOR_CHART, CROSSPLANE_CHART and CERT_MANAGER_CHART to a URL, a file or a directory.
# CERT_MANAGER_CHART=none neither checks nor installs cert-manager.
set -eu

version=1.0.0-rc.3
crossplane_version=2.4.0
cert_manager_version=v1.20.2
: "${OPERATOR_CHART:=oci://ghcr.io/etcd-operator/etcd-operator}"
: "${CROSSPLANE_CHART:=https://charts.crossplane.io/stable/crossplane-$crossplane_version.tgz}"
: "${CERT_MANAGER_CHART:=oci://quay.io/jetstack/charts/cert-manager}"
clusters=etcdclusters.etcd-operator.cozystack.io
# Set once the operator's chart is being installed.
helm_pid=
failing_since=

fail() {
  echo "error: $*" >&2
  exit 1
}

# Sets $found to the output of kubectl get. It must not run in a condition, where an unreachable API server would look
# like an absent object.
get() {
  found=$(kubectl get "$@" 2>/dev/null) ||
    fail "cannot read from the context $HELM_KUBECONTEXT: $(kubectl get "$@" 2>&1 >/dev/null | tail -n 1)"
}

find_objects() {
  get "$@" --ignore-not-found --output=name
}

# Sets $found to the lines of $deployments that match a pattern.
find_deployments() {
  found=$(echo "$deployments" | grep -E "$1" || true)
}

# Takes a name, a version such as v1.30.3-eks, and the oldest supported one.
require_version() {
  version_number=$(echo "$2" | sed 's/^v//; s/[^0-9.].*//')
  oldest=$(printf '%s\n' "$version_number" "$3" | sort -t . -k 1,1n -k 2,2n -k 3,3n | head -n 1)
  [ "$oldest" = "$3" ] || fail "$1 ${2%%+*} is too old; use $3 or later"
}

# Prints why the newest Pod with this label cannot pull its image, if so. Older ones may be left from an earlier attempt.
node_pull_error() {
  kubectl get pods --all-namespaces --selector="$1" --sort-by=.metadata.creationTimestamp 2>/dev/null \
    --output="jsonpath={.items[-1:].status.containerStatuses[*].state.waiting['reason','message']}" |
    sed -n -E '1s/^(ErrImagePull|ImagePullBackOff|InvalidImageName) //p'
}

# Prints why Crossplane cannot fetch the function's package, if it has said so about the current spec.
crossplane_pull_error() {
  kubectl get function.pkg --selector=app.kubernetes.io/part-of=etcd-operator 2>/dev/null \
    --output="jsonpath={.items[*].metadata.generation} {.items[*].status.conditions[?(@.type=='Installed')]['observedGeneration','reason','message']}" |
    sed -n '1s/^\([0-9]*\) \1 UnpackingPackage //p'
}

# Fails once pulls have been failing for a minute, in which the kubelet and Crossplane try several times.
check_pulls() {
  cause=$(node_pull_error app.kubernetes.io/name=etcd-operator-runtime)
  [ -n "$cause" ] || cause=$(node_pull_error app.kubernetes.io/component=function-etcd)
  problem="the nodes cannot pull an image: $cause. They must be able to reach the registry and trust its certificate"
  if [ -z "$cause" ]; then
    cause=$(crossplane_pull_error)
    problem="Crossplane cannot pull the function: $cause. It pulls from its own Pod, without the nodes' credentials, mirrors or CAs; for a private CA, set registryCaBundleConfig in its chart"
  fi
  if [ -z "$cause" ]; then
    failing_since=
  elif [ -z "$failing_since" ]; then
    failing_since=$(date +%s)
  elif [ $(($(date +%s) - failing_since)) -ge 60 ]; then
    fail "$problem. If the registry needs a login, run kubectl create secret docker-registry NAME in etcd-operator-system and in Crossplane's namespace, and repeat this command with --set 'imagePullSecrets[0].name=NAME'"
  fi
}

# Runs Helm and watches the pulls meanwhile, because Helm would wait five minutes and then not name the cause.
helm_watching_pulls() {
  # A background job would otherwise lose stdin, which --values=- reads.
  { helm "$@" <&3 >/dev/null & } 3<&0
  helm_pid=$!
  # On SIGTERM, Helm marks the release as failed. A pending one would block the next attempt.
  trap 'kill "$helm_pid" 2>/dev/null && wait "$helm_pid"; exit 1' EXIT INT TERM
  while sleep 2 && kill -0 "$helm_pid" 2>/dev/null; do check_pulls; done
  trap - EXIT INT TERM
  wait "$helm_pid"
}

# Repeats a command for up to five minutes, and shows its output only if the last attempt fails.
retry() {
  deadline=$(($(date +%s) + 300))
  until output=$("$@" 2>&1); do
    [ "$(date +%s)" -lt "$deadline" ] || fail "$output"
    [ -z "$helm_pid" ] || check_pulls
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

# Other refusals, such as that of a policy, do not show that cert-manager is broken.
is_cert_manager_webhook_down() {
  echo '{"apiVersion":"cert-manager.io/v1","kind":"Issuer","metadata":{"generateName":"probe-"},"spec":{"selfSigned":{}}}' |
    kubectl create --dry-run=server --namespace=default --filename=- 2>&1 | grep -q 'failed calling webhook'
}

only_check=false
for argument; do
  case $argument in
    --check) only_check=true ;;
    --kube* | --namespace* | -n) fail "$argument is not supported; select the cluster with KUBECONFIG or kubectl config use-context" ;;
  esac
done
for program in kubectl helm; do
  command -v "$program" >/dev/null || fail "$program is not installed"
done
helm_version=$(helm version --short 2>/dev/null) || fail "helm version fails; reinstall Helm"
require_version Helm "$helm_version" 3.18.5
HELM_KUBECONTEXT=$(kubectl config current-context 2>/dev/null) ||
  fail "kubectl has no current context; select the cluster with KUBECONFIG or kubectl config use-context"
export HELM_KUBECONTEXT
get --raw=/version --request-timeout=20s
require_version Kubernetes "$(echo "$found" | sed -n 's/.*"gitVersion": *"\([^"]*\)".*/\1/p')" 1.30.0

# A cluster without nodes may create them on demand.
get nodes --output='jsonpath={range .items[*].status.nodeInfo}{.operatingSystem}/{.architecture}{"\n"}{end}'
case $found in
  '' | *linux/amd64* | *linux/arm64*) ;;
  *) fail "the images run on linux/amd64 and linux/arm64, but the nodes are $(echo "$found" | sort -u | xargs)" ;;
esac

find_objects crd "$clusters"
if [ -n "$found" ]; then
  get crd "$clusters" --output='jsonpath={.metadata.ownerReferences[*].kind}'
  [ "$found" = CompositeResourceDefinition ] ||
    fail "cozystack/etcd-operator has run in this cluster; to replace it, see https://github.com/etcd-operator/etcd-operator/blob/main/docs/guides/from-cozystack-operator.md"
  find_objects deployments --all-namespaces \
    --field-selector=metadata.name=etcd-operator-runtime,metadata.namespace!=etcd-operator-system
  [ -n "$found" ] || find_objects configurations.pkg.crossplane.io --selector=app.kubernetes.io/part-of=etcd-operator
  [ -z "$found" ] ||
    fail "the operator is installed in another namespace or as a Configuration; upgrade it the way it was installed"
fi

# CRDs remain when Crossplane or cert-manager is uninstalled, so only a Deployment shows an installation. Charts can
# change the label and mirrors the image, so either one counts.
get deployments --all-namespaces --output='jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.name} ready={.status.readyReplicas} app={.spec.template.metadata.labels.app} {.spec.template.spec.containers[*].image}{"\n"}{end}'
deployments=$found

# It need not be ready, because the script waits for the CRDs that it creates when it first starts.
find_deployments ' app=crossplane |/crossplane[:@]'
crossplane=$found
find_objects crd compositeresourcedefinitions.apiextensions.crossplane.io
[ -n "$crossplane" ] || [ -z "$found" ] ||
  fail "Crossplane's CRDs exist, but no Deployment runs it; reinstall Crossplane $crossplane_version or later"

if [ "$CERT_MANAGER_CHART" != none ]; then
  or_skip="or set CERT_MANAGER_CHART=none to continue without it"
  find_deployments ' app=cert-manager |cert-manager-controller'
  cert_manager=$found
  find_objects crd certificates.cert-manager.io
  if [ -z "$cert_manager" ]; then
    [ -z "$found" ] || fail "cert-manager's CRDs exist, but no Deployment runs it; reinstall it, $or_skip"
  elif [ -z "$found" ]; then
    fail "cert-manager is installed without its CRDs; install them, $or_skip"
  elif ! echo "$cert_manager" | grep -q ' ready=[1-9]'; then
    fail "cert-manager's Deployment ${cert_manager%% *} has no ready Pod; repair it, $or_skip"
  elif is_cert_manager_webhook_down; then
    fail "cert-manager's webhook does not respond; repair it, $or_skip"
  fi
fi
[ "$only_check" = false ] || exit 0

echo "Installing into the context $HELM_KUBECONTEXT."
if [ -n "$crossplane" ]; then
  echo "Crossplane is already installed, and is left as it is."
else
  echo "Installing Crossplane $crossplane_version."
  # The chart requests 256Mi for each Pod. With ten clusters Crossplane uses 120 MiB, and its RBAC manager about 17.
  helm install crossplane "$CROSSPLANE_CHART" --namespace=crossplane-system --create-namespace --wait \
    --set=resourcesCrossplane.requests.memory=128Mi \
    --set=resourcesRBACManager.requests.memory=32Mi,resourcesRBACManager.requests.cpu=10m >/dev/null
fi

if [ "$CERT_MANAGER_CHART" = none ]; then
  echo "Skipping cert-manager, which tls.managed and certManager in spec.tls need."
elif [ -n "$cert_manager" ]; then
  echo "cert-manager is already installed, and is left as it is."
else
  echo "Installing cert-manager $cert_manager_version."
  helm install cert-manager "$CERT_MANAGER_CHART" --version="$cert_manager_version" --set=crds.enabled=true \
    --namespace=cert-manager --create-namespace --wait >/dev/null
fi

retry is_established crd/compositeresourcedefinitions.apiextensions.crossplane.io
retry is_established crd/functions.pkg.crossplane.io
[ "${1:-}" != --prerequisites ] || exit 0

case $helm_version in
  v3.*) ;;
  *) set -- --server-side=true --force-conflicts "$@" ;;
esac
echo "Installing the etcd operator $version."
helm_watching_pulls upgrade --install etcd-operator "$OPERATOR_CHART" --version="$version" \
  --namespace=etcd-operator-system --create-namespace --take-ownership --reset-then-reuse-values --wait "$@"

retry is_established "xrd/$clusters"
retry is_established xrd/etcdcertificatesets.etcd-operator.cozystack.io
retry kubectl wait function.pkg --selector=app.kubernetes.io/part-of=etcd-operator --for=condition=Healthy --timeout=10s
retry accepts_cluster
echo "The etcd operator is ready."
