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
