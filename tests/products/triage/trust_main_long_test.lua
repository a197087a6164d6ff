-- The names and chains of certificates, with a real TLS server. curl is the independent client.
local machine, ops, t = require "local", require "ops", require "testing"
local reports, trust = require "triage.lib.report", require "triage.lib.tls.trust"

local ISSUE = [[issue() {
  name=$1 extension=$2; shift 2
  openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$name" -keyout "$name.key" |
    openssl x509 -req -extfile <(printf "$extension") -out "$name.pem" "$@"
}
ca=basicConstraints=CA:TRUE names='subjectAltName=DNS:shop.test,DNS:*.shop.test'
issue root $ca -signkey <(openssl ecparam -genkey -name prime256v1 | tee signer.key)
issue middle $ca -CA root.pem -CAkey signer.key
issue old $ca -CA root.pem -CAkey signer.key -days -1
issue leaf "$names" -CA middle.pem -CAkey middle.key
issue public "$names\n1.3.6.1.4.1.11129.2.4.2=DER:04020000" -CA middle.pem -CAkey middle.key
issue late "$names" -CA old.pem -CAkey old.key]]
local SERVE = [[timeout 60 openssl s_server -www -naccept 2 -accept 127.0.0.1:0 -cert "$0.pem" \
  -key "$0.key" ${1:+-cert_chain "$1.pem"} >out 2>&1]]

t.test("triage agrees with a client", function()
  local folder = machine.temp()
  machine.run({ "bash", "-ec", ISSUE }, { cwd = folder })
  for _, case in ipairs {
    { "leaf", "middle", "shop.test", "^$" },
    { "public", "middle", "a.shop.test", "^$" },
    { "leaf", "middle", "blog.test", "^it is for other names: shop.test, %*.shop.test$" },
    { "leaf", "middle", "a.b.shop.test", "^it is for other names", ca = "late.pem" },
    { "public", "", "shop.test", "^the server does not send the intermediate" },
    { "late", "old", "shop.test", "old in its chain: certificate has expired$" },
    { "leaf", "middle", "shop.test", "^note: .* has a private issuer", ca = "late.pem" },
  } do
    local report, ca = reports.new("tls.servers", "web1"), case.ca or "root.pem"
    local function read(argv)
      return machine.read(argv, { cwd = folder, accept = "any", env = { SSL_CERT_FILE = ca } })
    end
    machine.write_file(folder .. "/out", "")
    ops.group(function(group)
      group:spawn(read, { "sh", "-c", SERVE, case[1], case[2] })
      local port
      ops.wait_until(function()
        port = machine.read_file(folder .. "/out"):match(":(%d+)\n")
        return port ~= nil
      end, { every = 0.02, timeout = "30s" })
      local site = { address = "127.0.0.1", port = tonumber(port), name = case[3], tls = true }
      trust.verify(report, trust.clients_of(site), read)
      local place = case[3] .. ":" .. port
      local curl = read { "curl", "--noproxy", "*", "--cacert", ca, "--resolve", place .. ":127.0.0.1",
        "https://" .. place }
      t.equal(curl.exit_code == 60, case[4] ~= "^$")
    end)
    local said = report.findings[1] and report.findings[1].evidence[1]
      or report.notes[1] and "note: " .. report.notes[1].text or ""
    t.truthy(said:find(case[4]), case[4] .. " is not in: " .. said)
  end
end)
