-- The URLs that the site lists: in the setting web.urls, and in the host variable triage_urls.
local list, requests = require "ops.list", require "triage.lib.web.requests"
local settings = require("triage.library").settings

local urls = {}

local MOST = 30

---@param texts string[]
---@param source string
---@return triage.WebRequest[]
local function parsed(texts, source)
  if #texts > MOST then error(("%s has %d URLs; list at most %d"):format(source, #texts, MOST), 0) end
  local found = {}
  for index, text in ipairs(texts) do
    found[index] = requests.of_url(tostring(text))
      or error(("%s: entry %d is not a URL such as https://shop.example/health, without a login"):format(source, index),
        0)
  end
  return found
end

---@param host triage.Host
---@return triage.WebRequest[]
function urls.of_host(host)
  local value, texts = host.vars.triage_urls or {}, {}
  if type(value) == "table" then return parsed(value, "triage_urls") end
  for text in tostring(value):gsub(",(%s*https?://)", " %1"):gmatch("%S+") do texts[#texts + 1] = text end
  return parsed(texts, "triage_urls")
end

--- They belong to no host, so a selection of hosts leaves them out.
---@param site triage.Site
---@return boolean
function urls.are_listed(site) return not site.selection and settings.web.urls[1] ~= nil end

---@param site triage.Site
---@return triage.WebRequest[]
function urls.of_site(site)
  return parsed(list.filter(settings.web.urls, function() return urls.are_listed(site) end), "settings.triage.web.urls")
end

return urls
