# Generated from deploy/argocd/resource_customizations by npm run generate. Change those files, not this one.
# This is a patch for the ConfigMap of Argo CD. docs/guides/gitops.md shows how to apply it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
data:
  resource.customizations.health.etcd-operator.cozystack.io_EtcdCertificateSet: |
    -- A condition that the object lacks reads as an empty one.
    local found = { CertificatesReady = {}, Synced = {} }
    local status = obj.status or {}
    for _, condition in ipairs(status.conditions or {}) do
      found[condition.type] = condition
    end

    local function health(code, condition)
      return { status = code, message = condition.message }
    end

    if found.Synced.status == "False" then
      return health("Degraded", found.Synced)
    end
    if found.CertificatesReady.status == nil then
      return { status = "Progressing", message = "The operator has not reported on these certificates yet" }
    end
    if found.CertificatesReady.reason == "CertManagerNotInstalled" then
      return health("Degraded", found.CertificatesReady)
    end
    return health(found.CertificatesReady.status == "True" and "Healthy" or "Progressing", found.CertificatesReady)
  resource.customizations.health.etcd-operator.cozystack.io_EtcdCluster: |
    -- The cluster serves, and nothing is broken. The operator asks a person to choose how it goes on.
    local choices = { MemberListUnknownMember = true, ReplacementHeld = true, RolloutHeld = true }

    -- A condition that the object lacks reads as an empty one.
    local found = {
      Accepted = {},
      Available = {},
      BackupHealthy = {},
      CertificatesValid = {},
      Degraded = {},
      Progressing = {},
      Ready = {},
      Stalled = {},
      Synced = {},
    }
    local status = obj.status or {}
    for _, condition in ipairs(status.conditions or {}) do
      found[condition.type] = condition
    end

    local function health(code, condition)
      return { status = code, message = condition.message }
    end

    -- A sync fails at once if an object is Degraded. So reports about an older version of the claim do not count: the new version may
    -- be the repair.
    local generation = obj.metadata.generation
    if found.Synced.status == "False" and (found.Synced.observedGeneration or generation) == generation then
      return health("Degraded", found.Synced)
    end
    if found.Available.status == nil then
      return { status = "Progressing", message = "The operator has not reported on this cluster yet" }
    end
    if (status.observedGeneration or generation) ~= generation then
      return { status = "Progressing", message = "The operator has not answered the latest change yet" }
    end

    -- A danger for clients or data comes first, so that no change under way hides it.
    if found.Degraded.status == "True" then
      -- If no client is served, Available tells how the cluster can continue.
      return health("Degraded", found.Available.status == "False" and found.Available or found.Degraded)
    end
    if found.Accepted.status == "False" then
      return health("Degraded", found.Accepted)
    end
    if found.Stalled.status == "True" then
      return health(choices[found.Stalled.reason] and "Suspended" or "Degraded", found.Stalled)
    end
    if found.Progressing.reason == "DeadlineExceeded" then
      return health("Degraded", found.Progressing)
    end
    if found.BackupHealthy.status == "False" then
      return health("Degraded", found.BackupHealthy)
    end

    if found.Available.reason == "Paused" then
      return health("Suspended", found.Available)
    end
    if found.Ready.status ~= "True" then
      return health("Progressing", found.Progressing)
    end
    -- Not before the cluster is ready: a new cluster has to wait until its certificates are issued.
    if found.CertificatesValid.status == "False" then
      return health("Degraded", found.CertificatesValid)
    end
    return health("Healthy", found.Available)
  resource.customizations.health.etcd-operator.cozystack.io_EtcdDefrag: |
    -- The reason of the condition Ready tells what the defragmentation does or waits for. Each reason that is not listed here needs a person.
    local states = {
      DefragComplete = "Healthy",
      ClusterPaused = "Suspended",
      -- The cluster may come with the same commit as its EtcdDefrag.
      ClusterNotFound = "Progressing",
      DefragWaiting = "Progressing",
      Defragmenting = "Progressing",
    }

    local status = obj.status or {}
    for _, condition in ipairs(status.conditions or {}) do
      if condition.type == "Ready" then
        return { status = states[condition.reason] or "Degraded", message = condition.message }
      end
    end
    return { status = "Progressing", message = "The runtime has not begun this defragmentation yet" }
  resource.customizations.health.etcd-operator.cozystack.io_EtcdDefragPolicy: |
    local states = { Scheduled = "Healthy", ScheduleSuspended = "Suspended" }

    local status = obj.status or {}
    for _, condition in ipairs(status.conditions or {}) do
      if condition.type == "Active" and (status.observedGeneration or obj.metadata.generation) == obj.metadata.generation then
        return { status = states[condition.reason] or "Degraded", message = condition.message }
      end
    end
    return { status = "Progressing", message = "The runtime has not read this schedule yet" }
  resource.customizations.health.etcd-operator.cozystack.io_EtcdMember: |
    -- The reason of the condition Ready tells the state of the member. Each reason that is not listed here means trouble: a member
    -- can still serve although its volume was deleted.
    local states = {
      Serving = "Healthy",
      Paused = "Suspended",
      Creating = "Progressing",
      Learner = "Progressing",
      Leaving = "Progressing",
      Removed = "Progressing",
      Replacing = "Progressing",
      Restarting = "Progressing",
      Restoring = "Progressing",
      Starting = "Progressing",
    }

    local status = obj.status or {}
    for _, condition in ipairs(status.conditions or {}) do
      if condition.type == "Ready" then
        -- Each change of the claim changes the member's spec, and a member that serves still runs the former one.
        if (status.observedGeneration or obj.metadata.generation) ~= obj.metadata.generation then
          return { status = "Progressing", message = "The runtime has not answered the latest change yet" }
        end
        return { status = states[condition.reason] or "Degraded", message = condition.message }
      end
    end
    return { status = "Progressing", message = "The runtime has not started this member yet" }
  resource.customizations.health.etcd-operator.cozystack.io_EtcdQuorum: |
    -- The cluster serves, and nothing is broken. The operator asks a person to choose how it goes on.
    local choices = { MemberListUnknownMember = true, ReplacementHeld = true, RolloutHeld = true }

    -- A condition that the object lacks reads as an empty one.
    local found = { Available = {}, CertificatesValid = {}, Degraded = {}, Progressing = {}, Ready = {}, Stalled = {}, Synced = {} }
    local status = obj.status or {}
    for _, condition in ipairs(status.conditions or {}) do
      found[condition.type] = condition
    end

    local function health(code, condition)
      return { status = code, message = condition.message }
    end

    if found.Available.status == nil then
      return { status = "Progressing", message = "The runtime has not reported on this cluster yet" }
    end
    if (status.observedGeneration or obj.metadata.generation) ~= obj.metadata.generation then
      return { status = "Progressing", message = "The runtime has not answered the latest change yet" }
    end

    -- A danger for clients or data comes first, so that no change under way hides it.
    if found.Degraded.status == "True" then
      -- If no client is served, Available tells how the cluster can continue.
      return health("Degraded", found.Available.status == "False" and found.Available or found.Degraded)
    end
    if found.Stalled.status == "True" then
      return health(choices[found.Stalled.reason] and "Suspended" or "Degraded", found.Stalled)
    end
    if found.Progressing.reason == "DeadlineExceeded" then
      return health("Degraded", found.Progressing)
    end
    -- The runtime reaches no member, or the API server refuses its writes. So it can repair nothing.
    if found.Synced.status == "False" then
      return health("Degraded", found.Synced)
    end

    if found.Available.reason == "Paused" then
      return health("Suspended", found.Available)
    end
    if found.Ready.status ~= "True" then
      return health("Progressing", found.Progressing)
    end
    -- Not before the cluster is ready: a new cluster has to wait until its certificates are issued.
    if found.CertificatesValid.status == "False" then
      return health("Degraded", found.CertificatesValid)
    end
    return health("Healthy", found.Available)
  resource.customizations.health.etcd-operator.cozystack.io_EtcdRestore: |
    -- The reason of the condition Ready tells what the restore does or waits for. Each reason that is not listed here needs a person.
    local states = {
      RestoreComplete = "Healthy",
      ClusterPaused = "Suspended",
      -- The cluster and the snapshot may come with the same commit as the restore.
      ClusterNotFound = "Progressing",
      SnapshotNotComplete = "Progressing",
      Restoring = "Progressing",
      RestoreVerifying = "Progressing",
      RestoreWaiting = "Progressing",
    }

    local status = obj.status or {}
    for _, condition in ipairs(status.conditions or {}) do
      if condition.type == "Ready" then
        -- Some reasons come from a restore that waits, and also from one that can never begin.
        local code = status.phase == "Failed" and "Degraded" or states[condition.reason] or "Degraded"
        return { status = code, message = condition.message }
      end
    end
    return { status = "Progressing", message = "The runtime has not begun this restore yet" }
  resource.customizations.health.etcd-operator.cozystack.io_EtcdSnapshot: |
    local status = obj.status or {}
    local found = { Proven = {}, Ready = {} }
    for _, condition in ipairs(status.conditions or {}) do
      found[condition.type] = condition
    end

    local function health(code, condition)
      return { status = code, message = condition.message }
    end

    if found.Ready.status == nil then
      return { status = "Progressing", message = "The runtime has not begun this snapshot yet" }
    end
    -- The runtime never tries a failed snapshot again, and a snapshot that failed its proof is no backup.
    if status.phase == "Failed" then
      return health("Degraded", found.Ready)
    end
    if found.Proven.status == "False" then
      return health("Degraded", found.Proven)
    end
    if found.Ready.status == "True" then
      return health("Healthy", found.Ready)
    end
    return health(found.Ready.reason == "ClusterPaused" and "Suspended" or "Progressing", found.Ready)
  resource.customizations.health.etcd-operator.cozystack.io_EtcdSnapshotSchedule: |
    local status = obj.status or {}
    local found = { Active = {}, BackupHealthy = {} }
    for _, condition in ipairs(status.conditions or {}) do
      found[condition.type] = condition
    end

    local function health(code, condition)
      return { status = code, message = condition.message }
    end

    if found.Active.status == nil then
      return { status = "Progressing", message = "The runtime has not read this schedule yet" }
    end
    if (status.observedGeneration or obj.metadata.generation) ~= obj.metadata.generation then
      return { status = "Progressing", message = "The runtime has not answered the latest change yet" }
    end

    -- Also while the schedule is suspended: the last backup is the one that people count on.
    if found.BackupHealthy.status == "False" then
      return health("Degraded", found.BackupHealthy)
    end
    if found.Active.reason == "ScheduleInvalid" then
      return health("Degraded", found.Active)
    end
    if found.Active.reason == "ScheduleSuspended" or found.Active.reason == "ClusterPaused" then
      return health("Suspended", found.Active)
    end
    -- The cluster may come with the same commit as its schedule.
    if found.Active.status ~= "True" then
      return health("Progressing", found.Active)
    end
    return health(found.BackupHealthy.status == "True" and "Healthy" or "Progressing", found.BackupHealthy)
