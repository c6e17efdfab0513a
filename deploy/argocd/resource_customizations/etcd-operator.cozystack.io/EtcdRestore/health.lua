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
