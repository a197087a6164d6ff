-- Turns a log line into evidence. Each line that triage shows passes through here, so all masking is in one place.
local ops = require "ops"

local MAX_LENGTH = 1400

--- PHP's stack traces have the arguments of calls, such as the password for PDO. A web server logs a trace as one line.
--- A journal or a container has a line for each frame: "#0 a.php(2): f('x')", or with Xdebug "PHP   2. f($a = 'x')".
---@param text string
---@return string
local function without_arguments(text)
  text = text:gsub("(%S)%s*Stack trace:.*", "%1"):gsub("\\n$", "")
  for _, frame in ipairs { "#%d+ .-%(%d+%): ", "#%d+ %[internal function%]: ", "PHP +%d+%. " } do
    text = text:gsub("(" .. frame .. "[^%s(]+%().*", "%1...)")
  end
  return text
end

--- The line without its time, the client's part and secrets.
---@param text string
---@return string
return function(text)
  -- A line that was cut may end in the middle of a secret, which no rule would recognise then.
  if #text > MAX_LENGTH then text = text:sub(1, MAX_LENGTH):gsub("[^%s,]*$", "...", 1) end
  text = text:gsub("^(%[?[%d/-]+ [%d:.,]+) [+-]%d%d%d%d%f[%D]", "%1"):gsub("^(%[?[%d/-]+ [%d:.,]+) UTC%f[%W]", "%1")
  text = text:gsub("^%[?%d%d%d%d[-/]%d%d[-/]%d%d[T ]+[%d:.,]+[Z+%d:-]*%]? +", "")
    :gsub("^%[%u%l%l %u%l%l [%d :.]+%] ", ""):gsub(" %d+#%d+: %*%d+ ", " "):gsub(", client: [^,]*, server: [^,]*", "")
    :gsub(', host: ".*', "")
  text = without_arguments(text)
  -- A "?" before an "@" may be part of a password, whose beginning must not remain.
  text = text:gsub("(://[^%s/:]*:)[^%s/]*%?[^%s/]*@", "%1***@"):gsub("(/[^%s\"?]*)%?[^%s\"]+", "%1?...")
  return ops.secret.mask(text)
end
