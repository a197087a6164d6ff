-- The rollouts in `triage.changes`, as the real controllers record them.
local data, machine, t = require "data", require "local", require "testing"
local OPSHOST, tools = require("products.triage.catalogue").OPSHOST, require "products.triage.lab.tools"

t.test("a new image, a restart and a rollback are told apart", function()
  tools.sh([[k() { "$LAB_K8S_KUBECTL" --kubeconfig "$LAB_K8S_KUBECONFIG" --context admin "$@"; }
    settled() { k rollout status deployment/shop; }
    k create deployment shop --image web:1 --replicas 0; settled
    k set image deployment/shop web=web:2; settled
    k rollout restart deployment/shop; settled
    k set image deployment/shop web=web:3; settled
    k rollout undo deployment/shop --to-revision 1; settled
    k rollout undo deployment/shop; settled]])
  local inventory = tools.inventory("control ansible_connection=local k8s_context=admin k8s_kubeconfig="
    .. os.getenv("LAB_K8S_KUBECONFIG"))
  local result = machine.read({ OPSHOST, "run", "--observe-only", "-i", inventory, "triage.changes", "--since=5m",
    "--json" }, { accept = { 0, 2 } })
  local texts = {}
  for _, change in ipairs(data.from_json(result.stdout).changes) do
    for _, text in ipairs(change.details[1] and change.details or { change.text }) do
      texts[#texts + 1] = text:match("^deployment default/shop (.*)")
    end
  end
  table.sort(texts)
  t.equal(texts, { "rolled back (revision 6): image web:1 -> web:3", "rolled out (revision 2): image web:2",
    "rolled out (revision 3): restart" })
end)
