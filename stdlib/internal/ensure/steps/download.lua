-- Ensure:download: a file has the content of a URL, which its checksum identifies.
local native = ...

local content = native.internal("ensure/content/content")
local fetch = native.internal("ensure/content/fetch")
local model = native.internal("ensure/model")
local scripts = native.internal("ensure/paths/path_scripts")
local step = native.internal("ensure/step")
local text = native.internal("front/text")

-- Reads what scripts.DOWNLOAD reads. Some servers refuse HEAD, so only a missing file or server counts.
local CHECK_URL = scripts.CURL .. [[
IFS= read -r url; config=$(cat)
has curl || has wget || fail 74 "the target has neither curl nor wget; leave out \`direct\`"
has curl || exit 0
said=$(fetch /dev/null -I 2>&1) || case $?,$said in
  22,*" 404"*|22,*" 410"*|[567],*|28,*|60,*) fail 74 "$said";;
esac
]]

--- The stdin of scripts.DOWNLOAD.
---@param url string
---@param options table
---@return string
local function request_of(url, options)
  local lines = { url }
  local function add(name, value)
    local escaped = value:gsub('[\\"\n\r]', { ["\\"] = "\\\\", ['"'] = '\\"', ["\n"] = " ", ["\r"] = " " })
    lines[#lines + 1] = ('%s = "%s"'):format(name, escaped)
  end
  add("url", url)
  for _, name in ipairs(text.keys(options.headers or {})) do
    add("header", name .. ": " .. content.reveal(options.headers[name]))
  end
  if options.token then add("header", "Authorization: Bearer " .. content.reveal(options.token)) end
  if options.user then add("user", options.user .. ":" .. content.reveal(options.password or "")) end
  if options.ca_file then add("cacert", options.ca_file) end
  if options.proxy == "none" then
    add("noproxy", "*")
  elseif options.proxy then
    add("proxy", (content.reveal(options.proxy)))
  end
  return table.concat(lines, "\n") .. "\n"
end

---@param target ensure.Target
---@param given any  the URL
---@param path string
---@param options table
---@return table
return function(target, given, path, options)
  local url = content.reveal(given)
  local shown = native.redact(fetch.shown(url))
  local what = ("download %s to %s"):format(shown, path)
  local sha256 = fetch.check(target, what, url, options.sha256)
  return step(target, "download " .. path, options, content.goal(target, path, options, function(state, _, own)
    local wanted = { type = "file", detail = sha256, args = { "source=" .. sha256 } }
    if options.direct then
      wanted.stdin, wanted.url = request_of(url, options), shown
      if native.is_plan() and model.is_complete() and state.detail ~= sha256 then
        target:read { script = CHECK_URL, args = { "url" }, stdin = wanted.stdin, what = what, touches = "/dev/null",
          timeout = options.timeout }
      end
    elseif state.detail == sha256 and (not native.is_plan() or model.is_complete()) then
      wanted.content = state.content
    else
      wanted.source = fetch.file(url, sha256, options, own)
      wanted.content = wanted.source.content
    end
    return wanted
  end, { what = what, script = options.direct and scripts.DOWNLOAD or nil }))
end
