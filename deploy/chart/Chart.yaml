apiVersion: v2
name: etcd-operator
description: Runs etcd clusters on Kubernetes with Crossplane
type: application
version: 1.0.0-rc.3
appVersion: v1.0.0-rc.3
# Older API servers do not support all fields of the admission policies.
kubeVersion: '>=1.30.0-0'
