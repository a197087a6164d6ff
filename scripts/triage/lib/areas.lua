-- The areas of triage. Each one is a file in checks/ that returns a triage.Area.

--- One check. It has either `host` or `site`. It runs in a fiber of its own, under the deadline `settings.timeout`.
--- An error or a timeout becomes the finding "unknown", and the findings that it has reported until then stay.
---@class triage.Check
---@field name string  "AREA.SUBJECT", such as "mysql.locks"; `skip` takes this name
---@field applies? fun(host: triage.Host): boolean  as for the area, if the check is only for some of its hosts
---@field host? fun(host: triage.Host, report: triage.Report)  called for each host of the area
---@field site? fun(hosts: triage.Host[], report: triage.Report, site: triage.Site)  called once, with all of them
---@field without_hosts? fun(site: triage.Site): boolean  instead of that of the area
---@field after_requests? boolean  `host` runs again if a request has failed, to see what the requests have caused
---@field on_failure? fun(host: triage.Host, report: triage.Report, is_involved: boolean)  runs if a request has
---  failed, and notes what is below the thresholds of `host`. `is_involved`: it was to this host, or depends on it

---@class triage.Area
---@field name string
---@field applies fun(host: triage.Host): boolean  must not wait. It is also called for a host whose survey has failed
---@field without_hosts? fun(site: triage.Site): boolean  true: run the `site` checks even if no host applies
---@field checks triage.Check[]

---@type triage.Area[]
return {
  (require "triage.checks.host"),
  (require "triage.checks.services"),
  (require "triage.checks.docker"),
  (require "triage.checks.mysql"),
  (require "triage.checks.postgresql"),
  (require "triage.checks.redis"),
  (require "triage.checks.zookeeper"),
  (require "triage.checks.keepalived"),
  (require "triage.checks.kubernetes"),
  (require "triage.checks.web"),
  (require "triage.checks.tls"),
  (require "triage.checks.logs"),
}
