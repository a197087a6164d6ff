-- Finds a write that a shell line sends through psql, mysql or redis-cli, also inside `sudo` or `docker exec`.
local native = ...

local code_of = native.internal("prompt/sql/code_of")
local shell_words = native.internal("shell_words")
local text = native.internal("front/text")

local SQL_CLIENTS = text.words("psql mysql mariadb")
local REDIS_CLIENTS = text.words("redis-cli valkey-cli")
local SQL_VERBS = text.words("insert update delete replace merge truncate drop alter create rename grant revoke vacuum "
  .. "reindex cluster optimize repair kill purge flush stop change shutdown")
local SQL_FUNCTIONS = text.words("pg_terminate_backend pg_cancel_backend pg_reload_conf pg_promote "
  .. "pg_drop_replication_slot pg_wal_replay_pause pg_wal_replay_resume")
local REDIS_COMMANDS = text.words("set setex setnx mset getdel getset append del unlink incr incrby decr decrby expire "
  .. "expireat pexpire persist rename move restore hset hmset hdel hincrby lpush rpush lpop rpop lrem lset ltrim sadd "
  .. "srem spop zadd zrem zincrby zremrangebyscore xadd xdel xtrim publish flushdb flushall swapdb save bgsave "
  .. "bgrewriteaof replicaof slaveof failover shutdown")
--- Commands whose second word makes them a write.
local REDIS_PAIRS = { config = text.words("set rewrite resetstat"), client = text.words("kill pause"),
  acl = text.words("setuser deluser"), sentinel = text.words("failover set reset remove"),
  cluster = text.words("failover forget reset meet") }
--- The options of redis-cli whose next word is their value.
local REDIS_OPTIONS = text.words("-h -p -s -a -u -n -r -i -d --user --pass --cacert --cert --key --sni --pattern")

---@param sql string
---@return string?
local function write_in_sql(sql)
  for statement in (code_of(sql) or ""):lower():gmatch("[^;]+") do
    local verb = statement:match("^%s*(%a+)")
    if text.find(SQL_VERBS, verb) then return verb:upper() end
    if statement:find("^%s*set%s+global%s") then return "SET GLOBAL" end
    for name in statement:gmatch("([%w_]+)%s*%(") do
      if text.find(SQL_FUNCTIONS, name) then return name end
    end
  end
  return nil
end

---@param words string[]
---@param first integer  the position after the client
---@return string?
local function write_of_sql_client(words, first)
  for i = first, #words do
    local is_option = words[i]:find("^%-%a*[ce]$") or words[i] == "--command" or words[i] == "--execute"
    local sql = is_option and words[i + 1] or words[i]:match("^%-%-command=(.*)") or words[i]:match("^%-%-execute=(.*)")
    local write = sql and write_in_sql(sql)
    if write then return write end
  end
  return nil
end

---@param words string[]
---@param first integer  the position after the client
---@return string?
local function write_of_redis_client(words, first)
  while words[first] and words[first]:find("^%-") do
    first = first + (text.find(REDIS_OPTIONS, words[first]) and 2 or 1)
  end
  local command, second = (words[first] or ""):lower(), (words[first + 1] or ""):lower()
  if text.find(REDIS_COMMANDS, command) then return command:upper() end
  return text.find(REDIS_PAIRS[command] or {}, second) and (command .. " " .. second):upper() or nil
end

--- The programs that run another one. After any other program, the name of a client is only an argument.
local RUNNERS = text.words("sudo runuser doas docker podman kubectl xargs env timeout nice time exec command do then")

--- The texts that the line may pipe into a client: the arguments of echo and printf, and a here-document.
---@param line string
---@param commands string[][]
---@return string[]
local function piped_texts(line, commands)
  local texts = { line:match("<<[^\n]*\n(.*)") }
  for _, words in ipairs(commands) do
    if words[1] == "echo" or words[1] == "printf" then
      text.append(texts, { unpack(words, 2) })
      table.insert(texts, table.concat(words, " ", 2))
    end
  end
  return texts
end

---@param program string
---@param words string[]
---@param first integer  the position after the program
---@param input string[]  see piped_texts
---@return string?
local function write_of(program, words, first, input)
  if text.find(SQL_CLIENTS, program) then
    return write_of_sql_client(words, first) or text.map(input, write_in_sql)[1]
  end
  if not text.find(REDIS_CLIENTS, program) then return nil end
  return write_of_redis_client(words, first) or text.map(text.lines(table.concat(input, "\n")), function(command)
    return write_of_redis_client(text.words(command), 1)
  end)[1]
end

---@param line string
---@return string?  such as "psql DELETE"
return function(line)
  local commands = shell_words.commands_of(line)
  local has_input = line:find("|") or line:find("<<")
  local input = has_input and piped_texts(line, commands) or {}
  for _, words in ipairs(commands) do
    for i, word in ipairs(words) do
      local program = word:match("[^/]*$")
      local write = write_of(program, words, i + 1, input)
      if write then return program .. " " .. write end
      local is_assignment = word:find("^[%w_]+=")
      if i == 1 and not is_assignment and not text.find(RUNNERS, program) then break end
    end
  end
  return nil
end
