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
