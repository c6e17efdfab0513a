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
