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
