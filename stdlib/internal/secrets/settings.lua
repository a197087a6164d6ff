-- Finds the values that follow the name of a secret in one line, in the syntax of any configuration file.
local native = ...

local ends = native.internal("secrets/ends")
local values = native.internal("secrets/values")

local NONE, POSSIBLE, PROBABLE, CERTAIN = values.NONE, values.POSSIBLE, values.PROBABLE, values.CERTAIN

local settings = {}

---@alias secrets.Add fun(first: integer, stop: integer)  takes a secret's first position, and the one after its last

local NAME = "()([%a\128-\255][%w_.\128-\255-]*)"
--- How much of the line before and after a name is examined. The limits keep the time linear.
local LONGEST_PREFIX, LONGEST_SUFFIX = 100, 300
local COMMENT = "^%s*[#;!%%/*]"
--- Commands that are followed by a name and its value.
local SETTERS = { env = true, arg = true, set = true, setenv = true, export = true, define = true, option = true,
  fastcgi_param = true, uwsgi_param = true, proxy_set_header = true, php_value = true, php_admin_value = true }
--- Attributes and fields whose value is the name of a setting.
local LABELS = { name = true, key = true, id = true }
--- Possible names whose value is the secret itself, unless it has one of the forms of IDENTIFIERS.
local KEY_NAMES = { "key%d*$", "auth$", "%f[%a]pin$", "salt$", "pepper$" }
local IDENTIFIERS = { "^%l%l?%l?%l?%l?$", "^[%l%d.-]+%.%l+/[%w_.-]+$", "^[%l%d_./-]+%.%l%l%l%l?$" }

local known, count = {}, 0

---@param name string
---@return integer
function settings.secrecy(name)
  if not known[name] then
    if count > 10000 then known, count = {}, 0 end
    known[name], count = #name <= LONGEST_PREFIX and native.secrecy_of_name(name) or NONE, count + 1
  end
  return known[name]
end

--- The content of the quotes at `at`, which may be escaped as in JSON. Without a closing quote it ends with the line.
---@param line string
---@param at integer
---@return integer? first
---@return integer stop
---@return string? unclosed  the quote
local function quoted(line, at)
  local quote, first = line:match("^(\\?[\"'`])()", at)
  if not quote then return nil, at end
  local from = first
  while true do
    local stop = line:find(#quote == 1 and "[\\" .. quote .. "]" or quote, from)
    if not stop then return first, #line + 1, quote end
    local is_escape = #quote == 1 and (line:byte(stop) == 92 or line:sub(stop + 1, stop + 1) == quote and stop > first)
    if not is_escape then return first, stop end
    from = stop + 2
  end
end

--- The end of a value without quotes: before a comment, the next assignment, or the punctuation that ends a statement.
---@param line string
---@param at integer
---@param has_blanks boolean  the value may have several words
---@param separator string?  between the settings of a connection string or a query
---@return integer
local function unquoted_end(line, at, has_blanks, separator)
  local stop = at
  repeat
    local word, after = line:match(has_blanks and "^(%S*)()" or "^([^%s\"'`<]*)()", stop)
    local next_setting = separator and word:find(separator .. "[%a_][%w_.]*=")
    if next_setting then return stop + next_setting - 1 end
    local following = line:match("^%s+()%S", after)
    local is_last = not has_blanks or not following or word:find(";$") or line:find("^[#\\]", following)
      or line:find("^[%a_-][%w_.-]*=", following) or line:find("^&&", following)
    stop = is_last and after or following
  until is_last
  while stop > at and line:find(has_blanks and "^[;,]" or "^[;,)}%]\\]", stop - 1) do stop = stop - 1 end
  return stop
end

--- The value at `at`, without a scheme of HTTP and without a tag or anchor of YAML.
---@param line string
---@param at integer
---@param has_blanks boolean
---@param separator string?
---@return integer first
---@return integer stop
---@return string? unclosed
function settings.value_at(line, at, has_blanks, separator)
  at = line:match("^!!%l+ +()", at) or line:match("^&%l[%w_]* +()%S", at) or line:match("^[bru@]()[\"']", at) or at
  local first, stop, unclosed = quoted(line, at)
  local scheme = line:match("^[Bb]earer +()", first or at) or line:match("^[Bb]asic +()", first or at)
  if first then return math.min(scheme or first, stop), stop, unclosed end
  first = scheme or at
  return first, line:match("^{{.-}}()", first) or unquoted_end(line, first, has_blanks, separator)
end

--- The start of the value in markup and calls: <password>V<, name="password" value="V", define('PASSWORD', 'V').
---@param line string
---@param before string
---@param at integer  after the name
---@return integer? first
---@return integer? stop  nil: the value is in quotes
local function marked_up(line, before, at)
  local is_label = LABELS[(before:match("(%a+)=[\"']$") or ""):lower()]
  if is_label then
    local value = line:match("^[\"'][^<>]-%s[Vv]alue=()[\"']", at)
    if value then return value end
  end
  if is_label or before:find("<[%w:]*$") then
    local content = line:match("^[^<>]*>()", at)
    if not content or line:sub(content - 2, content - 2) == "/" then return nil end
    content = line:match("^%s*<value>()", content) or line:match("^%s*<string>()", content) or content
    local first, stop = line:match("^%s*<!%[CDATA%[().-()%]%]>", content)
    if first then return first, stop end
    -- Comments of other formats have "<password>" as a placeholder.
    return line:match(before:find("^%s*#") and "^%s*()[^<]*()</" or "^%s*()[^<]*()", content)
  end
  if before:find(">$") then return line:match("^</[%w-]+>%s*<[%w-]*value>()[^<]*()", at) end
  if before:find("%(%s*[\"']$") then return line:match("^[\"']%s*,%s*()[\"']", at) end
  return before:find("[\"']$") and line:match('^",%s*"[Vv]alue":%s*()"', at) or nil
end

--- "rocommunity VALUE 10.0.0.0/8": the addresses and options after a value stay readable.
---@param line string
---@param first integer
---@param stop integer
---@return integer
local function before_addresses(line, first, stop)
  for at, word in line:sub(first, stop - 1):gmatch("%f[%s]()%s+(%S+)") do
    if word:find("^%d+%.%d+%.") or word:find("^%-%a$") or word == "default" or word == "localhost" then
      return first + at - 1
    end
  end
  return stop
end

--- The value after a name and a blank. Sentences have that form too, so the value often has to look like a password.
---@param line string
---@param before string
---@param name string
---@param at integer
---@param secrecy integer
---@return integer? first
---@return integer stop
---@return integer secrecy
local function after_blank(line, before, name, at, secrecy)
  at = name == "auth" and line:match("^[%a_]+:()%S", at) or at
  local word = before:match("^%s*([%a_]+)%s+%$?$")
  local begins_line = before:find("^[%s#;!]*$") or word and SETTERS[word:lower()]
  local first, stop = settings.value_at(line, at, begins_line and true or false)
  if line:find("^[\"']", at) then return first, stop, secrecy end
  -- PAM has "password [success=1 default=ignore]".
  local is_word = begins_line and secrecy >= PROBABLE and line:find("^.[^%s\"']", at) and not line:find("^%[%l+=", at)
    and not (before:find(COMMENT) and line:find("^%S+%s+%S", at))
  if line:find("^[%[{(]", at) and not is_word and not line:find("^{%u+%d*}%S", at) then return nil, at, NONE end
  if not begins_line then
    local is_login = name:lower() == "password" and (before:find("%f[%a]login%s+%S+%s+$") or before:find("^%s*user"))
    -- "password 7 VALUE" has the kind of encryption first.
    local typed = line:match("^%d%s+()%S", at)
    if typed then first, stop = settings.value_at(line, typed, false) end
    local is_setting = name:find("^%l+%-password$") or name:find("^%l+%-pass$") and not line:find("%S", stop)
    return first, stop, (is_login or is_setting) and secrecy or math.min(secrecy, POSSIBLE)
  end
  stop = before_addresses(line, first, stop)
  local value = line:sub(first, stop - 1)
  if not value:find("%s") then return first, stop, secrecy end
  if values.is_plain(value:match("^%S*")) and not value:find("^%d") then return nil, at, NONE end
  if not before:find(COMMENT) and not name:find("^%u%l+$") and not name:find("^[st]%l+$") then
    return first, stop, secrecy
  end
  return first, first + #value:match("^%S*"), math.min(secrecy, POSSIBLE)
end

--- The value after a name.
---@param line string
---@param from integer  the position of the name
---@param name string
---@param secrecy integer
---@param is_strict boolean?
---@return integer? first
---@return integer stop
---@return integer secrecy
---@return string? unclosed
local function value_after(line, from, name, secrecy, is_strict)
  local before, at = line:sub(math.max(from - LONGEST_PREFIX, 1), from - 1), from + #name
  local first, stop = marked_up(line, before, at)
  if first and not stop then first, stop = quoted(line, first) end
  if first then return first, stop or first, secrecy end
  -- The last part of a path is no name, but npm has "//registry/:_authToken=".
  local is_in_path = before:find("[^/]/$") or before:find("^/$")
  if is_in_path and not (is_strict and line:find("^%s*=", at)) then return nil, at, NONE end
  local separator, value = line:match("^\\?[\"']?%]?%s*([:=?+]?[:=]>?)%s*()", at)
  if not separator and is_strict and not before:find("<[^>]*$") then separator, value = line:match("^(>)%s*()", at) end
  if not separator then
    value = line:match("^%s+()%S", at)
    if value then return after_blank(line, before, name, value, secrecy) end
    return nil, at, NONE
  end
  local is_operator = (separator == "==" or separator == "::") and not (is_strict and line:find("^==%S", at))
  if is_operator or line:find("^://", at) then return nil, at, NONE end
  local begins_line = before:find("^[%s#;!/*>+-]*[%w_]* *[$\"'_]?$") or separator == "=" and before:find("^[%a%s;#]*$")
  local unclosed
  first, stop, unclosed = settings.value_at(line, value, begins_line and true or false,
    before:find("%?$") and "&" or not begins_line and before:match("[;&,]$") or nil)
  if first == value and line:find("^[%[{]%s*[\"']", first) then
    if is_strict and secrecy >= PROBABLE then
      return first + 1, (line:match("^%b{}()", first) or line:match("^%b[]()", first) or #line + 2) - 1, secrecy
    end
    local member = line:match("^{%s*.[Vv]alue.%s*:%s*()", first)
    if member then first, stop = settings.value_at(line, member, false) end
    if member then return first, stop, secrecy end
    -- A list of values. The other members of a map have names of their own.
    return line:find("^%[", first) and first + 1 or nil, line:find("]", first, true) or #line + 1, secrecy
  end
  local is_prose = before:find(COMMENT) or before:find("%a $")
  if is_strict then is_prose = before:find(COMMENT) and (before:find("%a $") or name:find("^%u%l+$")) end
  local is_sentence = first == value and separator == ":"
    and (is_prose or line:find("^files ", first) or line:find("^compat ", first))
  if line:find("^<<[<~-]?%s*[\"']?%u", value) then return nil, at, NONE end
  if is_sentence and line:find("^%S+%s+%a", first) then
    return first, line:match("^%S+()", first), math.min(secrecy, POSSIBLE)
  end
  -- corosync has a timeout of that name.
  if name == "token" and line:sub(first, stop - 1):find("^%d%d?%d?00$") then return nil, at, NONE end
  return first, stop, secrecy, unclosed
end

--- Reports a value if it may be a secret, together with what may be a part of it.
---@param line string
---@param from integer  the position of the name
---@param name string
---@param first integer
---@param stop integer
---@param level integer
---@param add secrets.Add
---@return integer? stop  nil: the value is not masked as that of a secret's name
local function add_strictly(line, from, name, first, stop, level, add)
  local value, between = line:sub(first, stop - 1), line:sub(from + #name, first - 1)
  local before = from <= LONGEST_PREFIX and line:sub(1, from - 1) or line:sub(from - 1, from - 1):match("[\"']") or ""
  local is_assigned, is_markup = between:find("[=:,]"), between:find(">") and not between:find("=>")
  if level == POSSIBLE and settings.secrecy(name) == POSSIBLE and (is_assigned or is_markup)
    and values.matches_any(name:lower(), KEY_NAMES) and not values.matches_any(value, IDENTIFIERS)
    and not (name:lower() == "key" and before:find("<%a[^>]*%s$"))
    and not (before:find(COMMENT) and value:find(" ")) then
    level = PROBABLE
  end
  local is_secret = values.is_secret(value, level, true)
  -- The first word of a password may look like a keyword, a reference or a symbol.
  local continues = line:find("^[\"']?%w", stop) or not between:find("[\"']$") and not line:find("^%s+#%s", stop)
    and (value == "" or (values.is_keyword(value) or not value:find("%w")) and not ends.is_clear(line, stop))
  if not is_secret and level == CERTAIN and is_assigned and not is_markup and continues then
    stop = ends.latest(line, before, stop)
    is_secret = values.is_secret(line:sub(first, stop - 1), level, true)
  end
  if is_secret then add(first, stop) end
  if not is_secret or level < PROBABLE then return nil end
  if is_markup and not line:find("^<[^/!]", stop) then return stop end
  if between:find("[%[{]$") and line:find("^[%]}]", stop) then return stop end
  if not is_assigned and line:find("^%s", stop) and before_addresses(line, stop, stop + LONGEST_PREFIX) == stop then
    return stop
  end
  return ends.add_rest(line, before, first, stop, add)
end

--- In a private file, all that follows a name is masked, except for a switch.
---@param line string
---@param at integer  after the name
---@param add secrets.Add
---@return integer? stop
local function add_private(line, at, add)
  local first = line:match("^[\"']?%]?[%s:=>,]+()%S", at)
  local word = first and line:match("^[\"']?(%a+)[\"']?[%s;,]*$", first)
  if not first or word and values.is_keyword(word) or not line:find("[%w\128-\255]", first) then return nil end
  add(first, #line + 1)
  return #line + 1
end

--- Reports the secrets of a line. Returns the quote of a secret that continues in the next line, or "\" for a line
--- that is continued.
---@param line string  without its line break
---@param least integer  the secrecy of names that say nothing
---@param add secrets.Add
---@param options secrets.Options
---@return string? continued
function settings.find(line, least, add, options)
  local done, continued, is_strict = 0, nil, options.is_strict
  -- Most lines have nothing that could look like a password.
  if least > NONE and not line:find("%a[%d!$%%&*?#^~+]") and not line:find("[%d!$%%&*?#^~+]%a") then least = NONE end
  for from, name in line:gmatch(NAME) do
    ---@cast from any
    local secrecy = from >= done and math.max(settings.secrecy(name), least) or NONE
    if secrecy > NONE then
      local offset = math.max(from - LONGEST_PREFIX - 1, 0)
      local part = line:sub(offset + 1, from + #name + LONGEST_SUFFIX)
      local first, stop, level, unclosed = value_after(part, from - offset, name, secrecy, is_strict)
      local is_cut = stop > #part - 2 and offset + #part < #line
      if first and is_cut and values.is_secret(part:sub(first), level, is_strict) then
        first, stop, level, unclosed = value_after(line, from, name, secrecy, is_strict)
      else
        first, stop = first and first + offset, stop + offset
      end
      if is_strict then
        done = first and add_strictly(line, from, name, first, stop, level, add)
          or options.is_private and settings.secrecy(name) > NONE and add_private(line, from + #name, add)
          or first and values.is_secret(line:sub(first, stop - 1), level) and stop or done
      elseif first and values.is_secret(line:sub(first, stop - 1), level) then
        add(first, stop)
        done = stop
      end
      if first and level >= PROBABLE then
        continued = unclosed or line:find("^\\$", math.max(stop - 1, first)) and "\\" or nil
      end
    end
  end
  return continued
end

return settings
