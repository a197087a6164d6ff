-- The programs that are known to only read. Where some option writes, an entry lists the options that do not. So a new
-- option, and an abbreviation such as `sort --out`, count as a change.
local native = ...

local text = native.internal("front/text")

---@alias prompt.OptionValues table<string, string[]?>  by the name of each given option

---@class prompt.Reader
---@field takes_anything boolean?  no argument makes it write
---@field short string?  its options as for getopt: ":" follows one that takes a value, "::" an optional one
---@field long string?  its long options; "=" follows one that takes a value
---@field has_own_syntax boolean?  its options count as operands
---@field takes_patterns boolean?  any number of operands is safe, so wildcards are
---@field sends_input boolean?  a server may take its stdin for commands
---@field accepts (fun(operands: string[], values: prompt.OptionValues): any)?
---@field subcommands table<string, prompt.Reader?>?
---@field runs_after integer?  after so many operands comes a command that it runs

local ANYTHING = { takes_anything = true }

---@param names string
---@param reader prompt.Reader
---@param others table<string, prompt.Reader?>?
---@return table<string, prompt.Reader?>
local function named(names, reader, others)
  local by_name = others or {}
  for _, name in ipairs(text.words(names)) do by_name[name] = reader end
  return by_name
end

---@param names string
---@param word string?
---@return boolean
local function has(names, word) return text.find(text.words(names), word) ~= nil end

---@param list string[]?
---@param test fun(word: string): any
---@return boolean
local function all(list, test) return not text.any(list or {}, function(word) return not test(word) end) end

---@param operands string[]
---@return boolean
local function none(operands) return not operands[1] end

--- Removes a regular expression or a replacement of sed, with its closing delimiter.
---@param script string?
---@param delimiter string
---@return string?
local function after_delimited(script, delimiter)
  local masked = (script or ""):gsub("\\.", "__")
  local at = masked:find(delimiter, 1, true)
  if not (script and at) then return nil end
  -- Inside brackets the delimiter is text. So is the bracket of [.].] and [=]=].
  local before = masked:sub(1, at - 1):gsub("%[:%a+:%]", "_"):gsub("%[^", "[")
  local may_be_open = before:gsub("%[..-%]", ""):find("%[") or before:find("%[[^%]]*%[[.=]")
  return not may_be_open and script:sub(at + 1) or nil
end

--- True for addresses with p, d, q, = and s. The commands and flags w and e write and run.
---@param script string?
---@return boolean
local function sed_only_prints(script)
  while script and script ~= "" do
    script = script:gsub("^[%s%d,$!+~;]+", "")
    local delimiter = script:match("^s([/|#,:@])")
    if script:find("^/") then
      script = after_delimited(script:sub(2), "/")
    elseif delimiter then
      script = after_delimited(after_delimited(script:sub(3), delimiter), delimiter)
      script = script and (script:match("^[gpiI%d]*(;.*)") or script:find("^[gpiI%d]*$") and "")
    elseif script ~= "" then
      script = script:match("^[pdq=](.*)")
    end
  end
  return script ~= nil
end

--- True for one SELECT, SHOW or TABLE that calls no function but these: any other one may write. A comment could
--- separate a function from its arguments, and MySQL runs some comments.
---@param statement string
---@return boolean
local function sql_only_reads(statement)
  local sql = statement:lower():gsub("\\g%s*$", ""):gsub(";%s*$", "")
  if sql:find("%-%-") or sql:find("/%*") or sql:find("#") then return false end
  local rest = sql:gsub("([%w_.$\128-\255]+)%s*%(", function(name)
    return has("count sum min max avg now in", name) and ""
  end)
  return has("select show table", sql:match("^%s*(%a+)")) and not rest:find("[;\\(]")
    and not text.any(text.words(sql, "[%a_]+"), function(word) return has("into for lock nextval", word) end)
end

---@param ... string  the options that take a statement
---@return fun(operands: string[], values: prompt.OptionValues): boolean
local function with_reading_sql(...)
  local options = { ... }
  return function(_, values)
    local statements = {}
    for _, option in ipairs(options) do text.append(statements, values[option] or {}) end
    return statements[1] ~= nil and all(statements, sql_only_reads)
  end
end

local readers = named([[cat tac head tail grep egrep fgrep zgrep zcat bzcat xzcat wc cut tr nl paste column comm rev od
  strings diff cmp jq md5sum sha1sum sha256sum sha512sum ls stat du df readlink realpath basename dirname namei getfacl
  lsattr ps pgrep pidof pstree free uptime vmstat iostat mpstat lsof lsblk findmnt lscpu lsmod nproc uname id groups
  whoami who w last getent printenv netstat dig host nslookup ping traceroute echo seq expr sleep true false pwd cd
  which type]], ANYTHING)

-- Text and files
readers.sort = { short = "bdfgiMhnRrVcCsuzk:t:", takes_patterns = true,
  long = "reverse numeric-sort human-numeric-sort version-sort unique key= field-separator=" }
-- A second operand is its output.
readers.uniq = { short = "cdDiuzf:s:w:", long = "count", accepts = function(operands) return not operands[2] end }
readers.sed = { short = "nErsuze:", long = "quiet", accepts = function(operands, values)
  return all(values.e or { operands[1] }, sed_only_prints)
end }
named("awk gawk mawk", { short = "F:v:", accepts = function(operands)
  local program = operands[1] or ""
  return all({ "system", "getline", "extension", "@", "print.*[>|]" }, function(form) return not program:find(form) end)
end }, readers)
readers.find = { has_own_syntax = true, takes_patterns = true, accepts = function(operands)
  return all(operands, function(word)
    return not has("-delete -exec -execdir -ok -okdir -fls -fprint -fprint0 -fprintf", word)
  end)
end }
readers.file = { short = "bihLsz", takes_patterns = true }
named("less more", { short = "NRSFX", takes_patterns = true, accepts = function(operands)
  return all(operands, function(word) return not word:find("^%+") end)
end }, readers)
-- With -v, bash sets a variable or evaluates a subscript.
named("printf test [", { has_own_syntax = true, accepts = function(operands)
  return all(operands, function(word) return not word:find("^%-v") end)
end }, readers)

-- The host
readers.date = { short = "uRI::d:r:", long = "utc date= iso-8601 rfc-3339=", accepts = function(operands)
  return all(operands, function(word) return word:find("^%+") end)
end }
readers.hostname = { short = "AdfiIs", long = "fqdn short", accepts = none }
named("env mount", { accepts = none }, readers)
readers.dmesg = { short = "HkPrTtuwWxel:f:", long = "ctime follow human level= since= until=" }
readers.sysctl = { short = "aenN", long = "all", accepts = function(operands)
  return all(operands, function(word) return not word:find("=") end)
end }
readers.top = { short = "bcHi1wn:d:o:p:u:" }
readers.kill = { has_own_syntax = true, accepts = function(operands)
  return has("-0 -l", operands[1]) and all({ unpack(operands, 2) }, function(word) return word:find("^%d+$") end)
end }
readers.crontab = { short = "lu:", accepts = function(operands, values) return values.l and none(operands) end }
readers.dpkg = { short = "lLsS" }
readers.rpm = { has_own_syntax = true, accepts = function(operands)
  return (operands[1] or ""):find("^%-q[ailf]*$")
    and all({ unpack(operands, 2) }, function(word) return word:find("^[%w/][%w/._+-]*$") end)
end }
readers.journalctl = { short = "abefkmnqrx0123456789u:t:p:g:o:S:U:", long = [[all boot dmesg follow lines reverse
  quiet utc system user no-pager no-hostname list-boots disk-usage unit= identifier= priority= grep= output= since=
  until=]] }
-- Also after a subcommand, --host runs ssh and --image mounts a file.
local OF_SYSTEMD = { short = "alqn:o:p:P:t:", takes_patterns = true,
  long = "all failed full quiet user no-pager no-legend plain reverse value lines= output= property= type= state=" }
readers.systemctl = { short = OF_SYSTEMD.short, long = OF_SYSTEMD.long,
  subcommands = named([[status show cat is-active is-enabled is-failed is-system-running list-units list-unit-files
    list-timers list-sockets list-jobs list-dependencies]], OF_SYSTEMD) }
named("timedatectl hostnamectl", { subcommands = named("status show timesync-status", OF_SYSTEMD) }, readers)

-- The network
readers.ss = { short = "nraloempisHO46tuwx", long = "tcp udp listening numeric processes summary" }
-- ip takes abbreviations, and `ip link s` sets.
readers.ip = { has_own_syntax = true, accepts = function(operands)
  while has("-4 -6 -br -brief -c -d -j -o -p -s", operands[1]) do table.remove(operands, 1) end
  return has("a addr address l link n neigh neighbour r ro route rule", operands[1])
    and (not operands[2] or has("show list ls get", operands[2]))
end }
named("iptables ip6tables", { short = "LSnvxwt:", long = "list list-rules numeric verbose line-numbers" }, readers)
named("iptables-save ip6tables-save", { short = "ct:", accepts = none }, readers)
-- nft joins its operands, and a semicolon begins the next command.
readers.nft = { short = "anj", accepts = function(operands)
  return operands[1] == "list" and not table.concat(operands):find("[;\n]")
end }
-- GET and HEAD, as for the module `http`.
readers.curl = { short = "46fiIkLsSvm:H:o:w:",
  long = "fail head insecure location silent haproxy-protocol max-time= connect-timeout= header= noproxy= resolve=",
  accepts = function(operands, values)
    return all(operands, function(url) return url:find("^https?://") or url:find("^localhost") or url:find("^%d") end)
      and all(values.o, function(path) return path == "/dev/null" end)
      and all(values.w, function(format) return not format:find("^@") and not format:find("%output", 1, true) end)
  end }
---@param operands string[]
---@return boolean
local function openssl_only_prints(operands)
  return all(operands, function(word)
    return not word:find("^%-") or has([[-in -noout -text -dates -enddate -subject -issuer -fingerprint -ext -checkend
      -connect -servername -showcerts -brief -verify_hostname -verify_return_error -CAfile]], word)
  end)
end
-- Without a subcommand, OpenSSL 1 reads commands from stdin.
readers.openssl = { sends_input = true, subcommands = {
  x509 = { has_own_syntax = true, accepts = openssl_only_prints },
  s_client = { has_own_syntax = true, accepts = openssl_only_prints, sends_input = true },
} }

-- Containers and databases
-- Podman also takes its global options after a subcommand: --cpu-profile writes a file, and --runtime runs a program.
-- The meaning of a letter depends on the subcommand, so values count as operands.
local OF_ENGINE = { short = "aflnqstv0123456789", takes_patterns = true, long = [[all details digests filter follow
  format last latest no-stream no-trunc quiet since size tail timestamps type until verbose]] }
named("docker podman", { subcommands = named("ps images logs inspect stats top port diff info version", OF_ENGINE, {
  exec = { short = "u:", runs_after = 1 },
  system = { subcommands = named("df info", OF_ENGINE) },
  compose = { short = "f:p:", subcommands = named("ps ls logs top", OF_ENGINE) },
  container = { subcommands = named("ls inspect logs", OF_ENGINE) },
  image = { subcommands = named("ls inspect history", OF_ENGINE) },
  network = { subcommands = named("ls inspect", OF_ENGINE) },
  volume = { subcommands = named("ls inspect", OF_ENGINE) },
}) }, readers)
readers.kubectl = { short = "n:", long = "context= namespace=", subcommands = named("get describe logs top events", {
  short = "Afpwn:o:l:c:", long = [[all-namespaces follow previous watch show-labels timestamps context= namespace=
    output= selector= container= field-selector= sort-by= since= tail=]] }) }
readers.psql = { short = "AtxXqc:d:h:p:U:", long = "command=", accepts = with_reading_sql("c", "command") }
named("mysql mariadb", { short = "BNEstve:h:P:S:u:D:", long = "execute=", accepts = with_reading_sql("e", "execute") },
  readers)
named("redis-cli valkey-cli", { short = "h:p:s:n:", long = "tls", accepts = function(operands)
  local command = (operands[1] or ""):lower()
  return has("info ping role dbsize get ttl type exists llen scan", command)
    or text.find({ "config get", "client list", "slowlog get" }, command .. " " .. (operands[2] or ""):lower())
end }, readers)

-- Programs that run another one
readers.sudo = { short = "niHu:", runs_after = 0 }
readers.timeout = { runs_after = 1 }
readers.time = { runs_after = 0 }

return readers
