# Sets the requests of new member Pods of the EtcdCluster demo from their past usage. See
# docs/guides/autoscalers.md.
apiVersion: autoscaling.k8s.io/v1
kind: VerticalPodAutoscaler
metadata:
  name: demo
spec:
  targetRef: {apiVersion: etcd-operator.cozystack.io/v1alpha2, kind: EtcdCluster, name: demo}
  # Never evicts a member, so restarts remain under the operator's control.
  updatePolicy: {updateMode: Initial}
  resourcePolicy:
    containerPolicies:
      - containerName: etcd
        # A limit that followed past usage would be too low for a defragmentation or a large read.
        controlledValues: RequestsOnly
        minAllowed: {cpu: 100m, memory: 256Mi}
        maxAllowed: {cpu: '4', memory: 8Gi}
      # The containers that restore a snapshot.
      - {containerName: '*', mode: 'Off'}
