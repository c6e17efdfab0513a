USER-SUPPLIED VALUES:
auth:
  rbac:
    rootPassword: hunter2
replicaCount: 3
