# Generated from deploy/argocd/resource_customizations by npm run generate. Change those files, not this one.
# A patch for Argo CD's ConfigMap. See docs/guides/gitops.md for how to apply it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
data:
  resource.customizations.health.etcd-operator.cozystack.io_EtcdCertificateSet: |
    -- Missing conditions default to empty tables.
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
    -- Stalled reasons for which the cluster is healthy but the operator needs a decision from the user.
    local choices = { MemberListUnknownMember = true, ReplacementHeld = true, RolloutHeld = true }

    -- Missing conditions default to empty tables.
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

    -- A Degraded object fails a sync immediately, so ignore status from an older generation: the new one may be the fix.
    local generation = obj.metadata.generation
    if found.Synced.status == "False" and (found.Synced.observedGeneration or generation) == generation then
      return health("Degraded", found.Synced)
    end
    if found.Available.status == nil then
      return { status = "Progressing", message = "The operator has not reported on this cluster yet" }
    end
    -- The operator reports the cluster's health while Crossplane does not, but cannot confirm that the spec is applied.
    local unconfirmed = found.Synced.status == "Unknown"
    if (status.observedGeneration or generation) ~= generation then
      if unconfirmed then
        return health("Progressing", found.Synced)
      end
      return { status = "Progressing", message = "The operator has not observed the latest change yet" }
    end

    -- Risks to clients or data take precedence, so that an ongoing change cannot hide them.
    if found.Degraded.status == "True" then
      -- If the cluster is unavailable, the Available message explains how to recover.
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

    if unconfirmed then
      return health("Progressing", found.Synced)
    end
    if found.Progressing.reason == "ClusterSuspended" then
      return health("Suspended", found.Progressing)
    end
    if found.Available.reason == "Paused" then
      return health("Suspended", found.Available)
    end
    if found.Ready.status ~= "True" then
      return health("Progressing", found.Progressing)
    end
    -- Checked only once the cluster is ready, because a new cluster has to wait for its certificates to be issued.
    if found.CertificatesValid.status == "False" then
      return health("Degraded", found.CertificatesValid)
    end
    return health("Healthy", found.Available)
  resource.customizations.health.etcd-operator.cozystack.io_EtcdDefrag: |
    -- Health by the reason of the Ready condition. Any other reason needs manual action.
    local states = {
      DefragComplete = "Healthy",
      ClusterPaused = "Suspended",
      ClusterSuspended = "Suspended",
      -- The cluster may be created by the same commit as its EtcdDefrag.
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
    return { status = "Progressing", message = "The operator has not started this defragmentation yet" }
  resource.customizations.health.etcd-operator.cozystack.io_EtcdDefragPolicy: |
    local states = { Scheduled = "Healthy", ScheduleSuspended = "Suspended" }

    local status = obj.status or {}
    for _, condition in ipairs(status.conditions or {}) do
      if condition.type == "Active" and (status.observedGeneration or obj.metadata.generation) == obj.metadata.generation then
        return { status = states[condition.reason] or "Degraded", message = condition.message }
      end
    end
    return { status = "Progressing", message = "The operator has not observed this schedule yet" }
  resource.customizations.health.etcd-operator.cozystack.io_EtcdMember: |
    -- Health by the reason of the Ready condition. Any other reason is a problem, even if the member is still serving, as
    -- it can be after its volume was deleted.
    local states = {
      Serving = "Healthy",
      AdoptedInPlace = "Healthy",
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
        -- Every change to the EtcdCluster updates the member's spec, while a serving member still runs the previous one.
        if (status.observedGeneration or obj.metadata.generation) ~= obj.metadata.generation then
          return { status = "Progressing", message = "The operator has not observed the latest change yet" }
        end
        return { status = states[condition.reason] or "Degraded", message = condition.message }
      end
    end
    return { status = "Progressing", message = "The operator has not started this member yet" }
  resource.customizations.health.etcd-operator.cozystack.io_EtcdQuorum: |
    -- Stalled reasons for which the cluster is healthy but the operator needs a decision from the user.
    local choices = { MemberListUnknownMember = true, ReplacementHeld = true, RolloutHeld = true }

    -- Missing conditions default to empty tables.
    local found = { Available = {}, CertificatesValid = {}, Degraded = {}, Progressing = {}, Ready = {}, Stalled = {}, Synced = {} }
    local status = obj.status or {}
    for _, condition in ipairs(status.conditions or {}) do
      found[condition.type] = condition
    end

    local function health(code, condition)
      return { status = code, message = condition.message }
    end

    if found.Available.status == nil then
      return { status = "Progressing", message = "The operator has not reported on this cluster yet" }
    end
    if (status.observedGeneration or obj.metadata.generation) ~= obj.metadata.generation then
      return { status = "Progressing", message = "The operator has not observed the latest change yet" }
    end

    -- Risks to clients or data take precedence, so that an ongoing change cannot hide them.
    if found.Degraded.status == "True" then
      -- If the cluster is unavailable, the Available message explains how to recover.
      return health("Degraded", found.Available.status == "False" and found.Available or found.Degraded)
    end
    if found.Stalled.status == "True" then
      return health(choices[found.Stalled.reason] and "Suspended" or "Degraded", found.Stalled)
    end
    if found.Progressing.reason == "DeadlineExceeded" then
      return health("Degraded", found.Progressing)
    end
    -- The controller cannot reach any member, or the API server rejects its writes, so it cannot repair anything.
    if found.Synced.status == "False" then
      return health("Degraded", found.Synced)
    end

    if found.Progressing.reason == "ClusterSuspended" then
      return health("Suspended", found.Progressing)
    end
    if found.Available.reason == "Paused" then
      return health("Suspended", found.Available)
    end
    if found.Ready.status ~= "True" then
      return health("Progressing", found.Progressing)
    end
    -- Checked only once the cluster is ready, because a new cluster has to wait for its certificates to be issued.
    if found.CertificatesValid.status == "False" then
      return health("Degraded", found.CertificatesValid)
    end
    return health("Healthy", found.Available)
  resource.customizations.health.etcd-operator.cozystack.io_EtcdRestore: |
    -- Health by the reason of the Ready condition. Any other reason needs manual action.
    local states = {
      RestoreComplete = "Healthy",
      KeysPreviewed = "Healthy",
      KeysRestored = "Healthy",
      ClusterPaused = "Suspended",
      ClusterSuspended = "Suspended",
      -- The cluster and the snapshot may be created by the same commit as the restore.
      ClusterNotFound = "Progressing",
      SnapshotNotComplete = "Progressing",
      Restoring = "Progressing",
      RestoreVerifying = "Progressing",
      RestoreWaiting = "Progressing",
    }

    local status = obj.status or {}
    if status.obsolete then
      return { status = "Healthy", message = "This restore is for an earlier cluster, and changed nothing" }
    end
    for _, condition in ipairs(status.conditions or {}) do
      if condition.type == "Ready" then
        -- Some reasons are used both by a waiting restore and by one that can never start.
        local code = status.phase == "Failed" and "Degraded" or states[condition.reason] or "Degraded"
        return { status = code, message = condition.message }
      end
    end
    return { status = "Progressing", message = "The operator has not started this restore yet" }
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
      return { status = "Progressing", message = "The operator has not started this snapshot yet" }
    end
    -- A failed snapshot is never retried, and one that failed its restore test is not a usable backup.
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
      return { status = "Progressing", message = "The operator has not observed this schedule yet" }
    end
    if (status.observedGeneration or obj.metadata.generation) ~= obj.metadata.generation then
      return { status = "Progressing", message = "The operator has not observed the latest change yet" }
    end

    -- Applies even while the schedule is suspended, because users still rely on the last backup.
    if found.BackupHealthy.status == "False" then
      return health("Degraded", found.BackupHealthy)
    end
    if found.Active.reason == "ScheduleInvalid" then
      return health("Degraded", found.Active)
    end
    if found.Active.reason == "ScheduleSuspended" or found.Active.reason == "ClusterPaused" then
      return health("Suspended", found.Active)
    end
    -- The cluster may be created by the same commit as its schedule.
    if found.Active.status ~= "True" then
      return health("Progressing", found.Active)
    end
    return health(found.BackupHealthy.status == "True" and "Healthy" or "Progressing", found.BackupHealthy)
  resource.customizations.health.etcd-operator.cozystack.io_EtcdUser: |
    -- A user is often synced together with its cluster and its password, so waiting for either is not a failure.
    local waiting = {
      UserPending = true,
      ClusterNotFound = true,
      AuthNotEnforced = true,
      CertificateNotIssued = true,
      SecretMissing = true,
    }

    local status = obj.status or {}
    for _, condition in ipairs(status.conditions or {}) do
      if condition.type == "Ready" and status.observedGeneration == obj.metadata.generation then
        local health = "Degraded"
        if condition.status == "True" then
          health = "Healthy"
        elseif condition.reason == "ClusterPaused" or condition.reason == "ClusterSuspended" then
          health = "Suspended"
        elseif condition.status == "Unknown" or waiting[condition.reason] then
          health = "Progressing"
        end
        return { status = health, message = condition.message }
      end
    end
    return { status = "Progressing", message = "The operator has not observed this user yet" }
