-- Which cluster a server is: the uid of its namespace kube-system, whatever the context is called. For users who may
-- not read that, clusters are told apart by their authority and the server's path, else by the server's address.
local native = ...

local notes = native.internal("journal/notes")
local requests = native.internal("k8s/connection/requests")
local waiting = native.internal("waiting")

local raw_error = error
local hidden = native.hidden("k8s")

local identity = {}

--- A short text for the authority; clusters that share one look the same.
local function authority_of(cluster)
  local body = cluster.ca and cluster.ca:match("%-%-%-%-%-BEGIN CERTIFICATE%-%-%-%-%-(.-)%-%-%-%-%-END")
  local bytes = body and native.from_base64(body)
  return bytes and native.sha256(bytes):sub(1, 32) or nil
end

--- {uid, authority, server} of a connection; `uid` is nil where the user may not read it.
function identity.of(cluster)
  if cluster.identity then return cluster.identity end
  local answer, failure = waiting.try(function()
    return requests.read_with(requests.exchange, cluster, "show", cluster.wire, "/api/v1/namespaces/kube-system")
  end, { "k8s.forbidden", "k8s.not_found" })
  cluster.identity = { uid = answer and answer.content.metadata.uid, authority = authority_of(cluster),
    server = cluster.server }
  cluster.unreadable = failure
  return cluster.identity
end

--- Clusters behind one gateway, such as Rancher, share its authority and differ in the path.
local function path_of(known) return (known.server or ""):match("^%w+://[^/]*(.-)/*$") or "" end

--- Compares the best that both know.
local function is_same(one, other)
  if one.uid and other.uid then return one.uid == other.uid end
  if one.authority and other.authority then
    return one.authority == other.authority and path_of(one) == path_of(other)
  end
  return one.server == other.server
end

local function text_of(known)
  return known.uid and "the cluster " .. known.uid or known.authority and "a cluster with the authority "
    .. known.authority .. (path_of(known) ~= "" and " at " .. path_of(known) or "") or "the server " .. known.server
end

--- `who` says where the expected cluster is from.
local function refuse(cluster, expected, who)
  -- The cause gives the exit code of a refused change.
  local cause = native.new_error("procedure.refused", "changes are sent only to the intended cluster")
  raw_error(native.new_error("k8s.other_cluster", ("%s (%s) is %s, and %s %s"):format(cluster.name, cluster.server,
    text_of(cluster.identity), who, expected), { target = cluster.name, cause = cause }), 0)
end

--- With the option `uid`, before anything else is asked.
function requests.make_sure(cluster)
  local uid = identity.of(cluster).uid
  if not uid then
    requests.fail(cluster, "forbidden", ("cannot verify whether %s is the cluster %s, which `uid` names: %s"):format(
      cluster.name, cluster.wanted_uid, cluster.unreadable.message), cluster.unreadable.detail)
  end
  if uid ~= cluster.wanted_uid then refuse(cluster, "the cluster " .. cluster.wanted_uid, "`uid` names") end
  cluster.is_right = true
end

-- Before changes ------------------------------------------------------------------------------------------------------

--- In a procedure the journal has the cluster: whoever resumes, cleans up or rolls back must not meet another one.
--- Returns the note that is to be written; nil: none.
local function compare_with_journal(cluster)
  if native.frame() == 0 or native.is_plan() then return nil end
  local note = notes.k8s_cluster(cluster.name_in_run)
  local record = note:read()
  if not record then return note end
  if not is_same(record.value, cluster.identity) then
    refuse(cluster, text_of(record.value), "this run began with")
  end
end

-- As a line of known_clusters has it: "uid=...,authority=...,server=...".
local function written(known)
  local parts = {}
  for _, name in ipairs { "uid", "authority", "server" } do
    if known[name] then parts[#parts + 1] = name .. "=" .. known[name] end
  end
  return table.concat(parts, ",")
end

local function read(line)
  local known = {}
  for name, value in line:gmatch("(%w+)=([^,]*)") do known[name] = value end
  return known
end

--- Without `uid`, the first change under a name decides which cluster it means from then on.
local function compare_with_known(cluster)
  if cluster.wanted_uid then return end
  local known = hidden.known(cluster.name_in_file, nil)
  if not known or is_same(read(known[1]), cluster.identity) then return end
  refuse(cluster, ("%s; if the cluster was recreated, delete the line of %s from %s, or name the cluster with `uid`")
    :format(text_of(read(known[1])), cluster.name_in_file, known[2]), "earlier changes went to")
end

--- Call it before each change.
function identity.confirm(cluster)
  if cluster.is_confirmed then return end
  identity.of(cluster)
  local fact = compare_with_journal(cluster)
  compare_with_known(cluster)
  if fact then fact:record_value(cluster.identity) end
  cluster.is_confirmed = true
  local about = ("%s, %s"):format(cluster.server, cluster.identity.uid or "whose uid the user may not read")
  if native.is_plan() then
    native.plan_remark("cluster " .. cluster.name, about)
  else
    native.log("info", "changes go to the cluster " .. cluster.name .. ": " .. about)
  end
end

--- Call it after each change.
function identity.remember(cluster)
  if cluster.is_remembered or cluster.wanted_uid then return end
  hidden.known(cluster.name_in_file, written(cluster.identity))
  cluster.is_remembered = true
end

return identity
