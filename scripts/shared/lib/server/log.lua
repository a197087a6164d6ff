-- A server's last error, from its unit's journal, its container's log and its own log files.
local list, ops, secret = require "ops.list", require "ops", require "ops.secret"

---@class shared.LogFormat  what a library knows about the logs of its server
---@field files string  a shell script that prints the paths that may be its logs. It gets `arguments`
---@field arguments string[]
---@field banners string[]  patterns of the line with which each start begins
---@field errors fun(lines: string[]): string[]  the lines that report an error

local server_log = {}

local TIMEOUT, LONGEST_LINE, FIRST_LINES, LAST_LINES = 15, 300, 3, 2
-- Without a mark, an error that is further from the end of the log is not why the server has stopped.
local RECENT_LINES = 150

-- Arguments: the kind of service, its name, the script that prints paths, and that script's arguments.
local PRELUDE = [[
kind=$1 name=$2 finder=$3; shift 3
[ "$kind" != service ] || [ -d /run/systemd/system ] || kind=script
exec 2>/dev/null
files() {
  [ "$kind" = container ] || sh -c "$finder" sh "$@" | while IFS= read -r file; do
    [ ! -f "$file" ] || readlink -f -- "$file"
  done | sort -u
}
ending() { tail -c "+$(($2 > 512 ? $2 - 511 : 1))" -- "$1" | head -c "$(($2 > 512 ? 512 : $2))" | cksum | tr ' ' -; }
changed() { stat -c %y -- "$1" | tr ' ' _; }
]]
local MARK = PRELUDE .. [[
echo marked
case $kind in
  container) echo "since $(date +%s.%N)" ;;
  service) journalctl -q -n 1 -o cat --show-cursor -u "$name" | sed -n 's/^-- cursor: /since /p' ;;
esac
files "$@" | while IFS= read -r file; do
  size=$(stat -c %s -- "$file") && echo "file $size $(ending "$file" "$size") $(changed "$file") $file"
done]]
-- The input is the output of MARK, or empty. A file counts from its start if it was rotated or, as zkServer.sh does,
-- overwritten. Without a mark only the newest files count: the others are from earlier starts.
local READ = PRELUDE .. [[
mark=$(cat)
since=$(printf '%s\n' "$mark" | sed -n 's/^since //p')
show() { echo "source $1"; tail -n 400 | cut -c 1-1000 | awk '{ print "| " $0 }'; }
paths=$({ files "$@"; printf '%s\n' "$mark" | sed -n 's/^file [^ ]* [^ ]* [^ ]* //p'; } | sort -u |
  while IFS= read -r file; do [ ! -f "$file" ] || echo "$(stat -c %Y -- "$file") $file"; done | sort -rn)
printf '%s\n' "$paths" | while read -r time file; do
  [ -n "$file" ] || continue
  [ -n "$mark" ] || [ "$time" -ge $((${paths%% *} - 10)) ] || continue
  printf '%s\n' "$mark" | {
    offset=0
    while read -r word size sum time path; do
      [ "$word $path" = "file $file" ] && [ "$sum" = "$(ending "$file" "$size")" ] || continue
      [ "$size" = "$(stat -c %s -- "$file")" ] && [ "$time" != "$(changed "$file")" ] || offset=$size
    done
    tail -c "+$((offset + 1))" -- "$file" | show "$file"
  }
done
case $kind in
  container) docker logs --tail 400 ${since:+--since "$since"} -- "$name" 2>&1 | show "the log of the container" ;;
  service) journalctl -q --no-pager -o cat -u "$name" "${since:+--after-cursor=}${since:---lines=400}" |
    show "the journal" ;;
esac]]

---@param control shared.Service
---@param format shared.LogFormat
---@param script string
---@param stdin string?
---@return string  empty if the host cannot be read: the caller has a failure of its own to report
local function read(control, format, script, stdin)
  local name = control.kind == "container" and (control --[[@as shared.Container]]).container or control.name
  local result = ops.try(function()
    return control.host:read({ "sh", "-c", script, "sh", control.kind, name, format.files, unpack(format.arguments) },
      { stdin = stdin, timeout = TIMEOUT, accept = "any" })
  end, { "ssh.*" })
  return result and result.stdout or ""
end

--- Where the logs end now; nil: the host cannot be read.
---@param control shared.Service
---@param format shared.LogFormat
---@return string?
function server_log.mark(control, format) return read(control, format, MARK):match("^marked\n.*") end

---@param line string
---@param patterns string[]
---@return boolean
function server_log.matches(line, patterns)
  return list.filter(patterns, function(pattern) return line:find(pattern) end)[1] ~= nil
end

--- The first lines usually have the cause, and the last ones what has ended the server.
---@param lines string[]
---@return string
local function excerpt(lines)
  local shown = {}
  for i, line in ipairs(lines) do
    if i <= FIRST_LINES or i > #lines - LAST_LINES then
      local masked = secret.mask((line:gsub("%c", " ")))
      shown[#shown + 1] = secret.mask_message(#masked > LONGEST_LINE
        and masked:sub(1, LONGEST_LINE):gsub("[\192-\255][\128-\191]*$", "") .. "..." or masked)
    elseif i == FIRST_LINES + 1 then
      shown[#shown + 1] = "..."
    end
  end
  return table.concat(shown, "\n  ")
end

---@class shared.LastError
---@field source string  a path, "the journal" or "the log of the container"
---@field text string  a few lines, without secrets
---@field is_error boolean  false: no line reports an error, so these are the last ones

--- The errors of the server's last start; nil: its logs have nothing.
---@param control shared.Service
---@param format shared.LogFormat
---@param mark string?  only what was written after it counts
---@return shared.LastError?
function server_log.last_error(control, format, mark)
  local sources, other = {}, nil
  for word, rest in read(control, format, READ, mark or ""):gmatch("(%S+) ([^\n]*)\n") do
    local last = sources[#sources]
    if word == "source" then
      sources[#sources + 1] = { name = rest, lines = {} }
    elseif word == "|" and last and rest:find("%S") then
      -- A crash loop has many starts. One that has only just begun must not hide the error of the one before.
      if server_log.matches(rest, format.banners) then
        last.earlier = mark and format.errors(last.lines)[1] and last.has_banner and last.lines or last.earlier
        last.lines, last.has_banner = {}, true
      end
      last.lines[#last.lines + 1] = rest
    end
  end
  for _, source in ipairs(sources) do
    local lines = source.lines
    local errors = format.errors(mark and lines or { unpack(lines, math.max(#lines - RECENT_LINES, 0) + 1) })
    if not errors[1] and source.earlier then errors = format.errors(source.earlier) end
    if errors[1] then return { source = source.name, text = excerpt(errors), is_error = true } end
    other = other or lines[1] and { source = source.name, is_error = false,
      text = excerpt { unpack(lines, math.max(#lines - FIRST_LINES - LAST_LINES, 0) + 1) } }
  end
  return other
end

return server_log
