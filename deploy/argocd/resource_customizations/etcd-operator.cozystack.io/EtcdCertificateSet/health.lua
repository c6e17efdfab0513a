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
