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
