-- A container from a parsed run script equals the one that the docker command creates from the same options.
local data = require "data"
local lab = require "bindings.docker.lab.support"
local machine = require "local"
local run_scripts = require "ark.lib.run_scripts"
local t = require "testing"

-- `docker create` sets these for `docker start --attach`; `docker run -d` does not.
local IGNORED = { AttachStdin = true, AttachStdout = true, AttachStderr = true, StdinOnce = true }

-- "PATH=VALUE" of each setting. Null, an empty list and an absent field mean the same.
local function flatten(value, path, lines)
  if type(value) ~= "table" or path:find("ExposedPorts%.") then
    -- Newer commands add this prefix, which old engines refuse.
    local text = data.to_json(value):gsub('^"CAP_', '"')
    if text ~= "null" then lines[#lines + 1] = path .. "=" .. text end
    return lines
  end
  for key, inner in pairs(value) do
    if not IGNORED[key] then flatten(inner, path .. "." .. (type(key) == "number" and "*" or key), lines) end
  end
  table.sort(lines)
  return lines
end

local function settings_of(container)
  local document = container:inspect()
  container:delete { volumes = true }
  return flatten({ Config = document.Config, HostConfig = document.HostConfig }, "", {})
end

for _, options in ipairs {
  "-ti --privileged --pid=host --ipc host --read-only=false --init -e A=1 -eB=2 -l x -l y=a=b -u 7:7 -w/tmp",
  "--cap-add=NET_ADMIN --cap-add SYS_TIME --cap-drop MKNOD --security-opt seccomp=unconfined --group-add 9",
  "--dns=192.0.2.53 --dns-search a.test --dns-opt ndots:2 --add-host=a:192.0.2.9 --domainname b.test",
  "-p 80 -p81:82 -p 127.0.0.1:83:82 -p 127.0.0.1::84/udp -p 90-91:92-93 -p '[::1]:85:85' --expose 7-8 -P",
  "-m 0.5g --memory-swap -1 --memory-reservation 64MB --shm-size 1024k -c 512 --cpuset-cpus=0 --oom-score-adj -5",
  "--cpu-period 50000 --cpu-quota 25000 --pids-limit 99 --ulimit nofile=1024:2048 --ulimit core=-1",
  "--log-driver json-file --log-opt max-size=10m --sysctl net.core.somaxconn=99 --tmpfs /a:size=1m --tmpfs /b",
  "--device /dev/null --device /dev/zero:r --device /dev/full:/dev/x:rw -v /tmp:/c:ro --restart on-failure:3",
  "--stop-signal SIGINT --stop-timeout 7 --health-cmd 'test -e /' --health-interval 1m30s --health-retries 2",
} do
  t.test(options, function()
    local engine, arguments = lab.engine(), ("--net=bridge -h same %s %s sleep -- 1"):format(options, lab.image)
    local id = machine.run({ "sh", "-c", 'docker -H "$0" create ' .. arguments, lab.endpoint }).stdout:match("%x+")
    local expected = settings_of(engine:container(id))
    t.equal(settings_of(engine:create(run_scripts.parse("docker run -d " .. arguments))), expected)
  end)
end
