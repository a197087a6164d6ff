-- What an image registry has: on its disk, and as it answers over HTTP.
local data = require "data"
local http = require "http"
local ops = require "ops"

local M = {}

--- Reads the output of `find` for the tags below the registry's folder: a list of {name, tag}.
function M.tags(text)
  local list = {}
  for line in text:gmatch("[^\n]+") do
    local name, tag = line:match("/repositories/(.+)/_manifests/tags/([^/]+)/current$")
    if name then list[#list + 1] = { name = name, tag = tag } end
  end
  table.sort(list, function(one, other)
    if one.name ~= other.name then return one.name < other.name end
    return one.tag < other.tag
  end)
  return list
end

--- The address of the next page in a Link header; nil: this was the last one.
function M.next_page(link) return link and link:match('<([^>]+)>%s*;%s*rel="?next"?') end

-- All names of the catalogue, which comes in pages.
local function read_catalogue(url, options)
  local names, page = {}, "/v2/_catalog?n=1000"
  while page do
    local answer = http.get(page:find("^/") and url .. page or page, options)
    for _, name in ipairs(data.from_json(answer.body).repositories) do names[name] = true end
    page = M.next_page(answer.headers.link)
  end
  return names
end

local MANIFESTS = "application/vnd.docker.distribution.manifest.v2+json, "
  .. "application/vnd.docker.distribution.manifest.list.v2+json, application/vnd.docker.distribution.manifest.v1+json"

--- What is on the disk, and not in the registry's answers: a list of texts. `url`: "http://127.0.0.1:80"; `options`: of
--- http.get.
function M.missing(url, options, tags)
  local names, problems = read_catalogue(url, options), {}
  local with_type = { headers = { Accept = MANIFESTS }, accept = "any" }
  for name, value in pairs(options) do with_type[name] = value end
  local answers = ops.each(tags, {}, function(image)
    return http.head(("%s/v2/%s/manifests/%s"):format(url, image.name, image.tag), with_type).status
  end)
  for i, image in ipairs(tags) do
    if not names[image.name] then
      problems[#problems + 1] = image.name .. " is not in its catalogue"
    elseif answers[i].value ~= 200 then
      problems[#problems + 1] = ("%s:%s has no manifest (HTTP %d)"):format(image.name, image.tag, answers[i].value)
    end
  end
  return problems
end

return M
