local states = { Scheduled = "Healthy", ScheduleSuspended = "Suspended" }

local status = obj.status or {}
for _, condition in ipairs(status.conditions or {}) do
  if condition.type == "Active" and (status.observedGeneration or obj.metadata.generation) == obj.metadata.generation then
    return { status = states[condition.reason] or "Degraded", message = condition.message }
  end
end
return { status = "Progressing", message = "The operator has not observed this schedule yet" }
