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
