-- Silences the alerts of a run's hosts while it runs. ALERTMANAGER has the URL, such as http://alerts:9093.
local data, http = require "data", require "http"

-- The silence of a killed process expires after this time.
local LONGEST_SECONDS = 4 * 3600
local RFC_3339 = "!%Y-%m-%dT%H:%M:%SZ"

return {
  uses = { http = "destroy" },
  on_start = function(run)
    if #run.hosts == 0 then return end
    local hosts = table.concat(run.hosts, "|"):gsub("[^%w|_\128-\255-]", "\\%0")
    local answer = http.post(os.getenv("ALERTMANAGER") .. "/api/v2/silences", { json = {
      matchers = { { name = "instance", value = "(" .. hosts .. ")(:[0-9]+)?", isRegex = true } },
      startsAt = os.date(RFC_3339), endsAt = os.date(RFC_3339, os.time() + LONGEST_SECONDS),
      createdBy = run.user, comment = "opshost run " .. run.id,
    } })
    run.silence = data.from_json(answer.body).silenceID
  end,
  on_finish = function(run)
    if run.silence then http.delete(os.getenv("ALERTMANAGER") .. "/api/v2/silence/" .. run.silence) end
  end,
}
