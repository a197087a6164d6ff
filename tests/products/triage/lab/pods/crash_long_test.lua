-- A pod that crashes on a real kubelet.
local catalogue, machine, t = require "products.triage.catalogue", require "local", require "testing"
local tools = require "products.triage.lab.tools"

local KUBECTL = '"$LAB_K8S_KUBECTL" --kubeconfig "$LAB_K8S_KUBECONFIG" --context admin '
local CRASH = tools.by_shell(KUBECTL .. [[run mailer --image "$LAB_K8S_IMAGE" \
  --overrides "{\"spec\": {\"nodeName\": \"$LAB_K8S_WORKER\"}}" \
  --command -- sh -c 'echo "cannot connect to smtp://mail:hunter22@relay:25"; exit 1']],
  KUBECTL .. "delete pod mailer --wait=false", { name = "a pod crashes", host = "admin", check = "kubernetes.pods",
    says = "default/mailer crashes.*\ncannot connect to smtp://mail:.*@relay:25" })

t.test("its log is the evidence, without the password, and the next command shows that log", function()
  local site = catalogue.site { args = { "--only", "kubernetes.pods" }, patience = "2m",
    inventory = tools.inventory "ctl ansible_connection=local k8s_context=admin k8s_kubeconfig=$LAB_K8S_KUBECONFIG" }
  CRASH.make()
  local finding = site:await { CRASH }.findings[1]
  -- Without the option, `eval` prints the log as it is.
  local command = finding.command:gsub("^opshost eval", catalogue.OPSHOST .. " eval --masked")
  local shown = machine.run { "sh", "-c", command }.stdout
  CRASH.repair()
  t.equal(table.concat(finding.evidence):find("hunter22"), nil)
  t.equal(shown, "cannot connect to smtp://mail:***@relay:25\n")
end)
