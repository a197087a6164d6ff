-- The catalogue of the area kubernetes. The API server and the controllers are real; the kubelets are the lab's.
local tools = require "products.triage.lab.tools"

local KUBECTL = 'k() { "$LAB_K8S_KUBECTL" --kubeconfig "$LAB_K8S_KUBECONFIG" --context admin "$@"; }; '
local function fault(make, remove, fields)
  fields.host = fields.host or "admin"
  return tools.by_shell(KUBECTL .. make, KUBECTL .. "k delete --ignore-not-found " .. remove, fields)
end
local function created(kind, name, rest)
  return ([[k create -f - <<<'{"apiVersion": "v1", "kind": "%s", "metadata": {"name": "%s"}, %s}']]):format(kind, name,
    rest)
end

--- Creates a TLS Secret whose certificate is valid for so many days.
local function tls_secret(name, days)
  return ([[(cd "$(mktemp -d)"; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop \
    -keyout key -out cert -days %d; k create secret tls %s --cert cert --key key); ]]):format(days, name)
end

local faults = {
  fault(tls_secret("front", 3) .. "k create ingress front --rule 'shop/=web:80,tls=front'", "ingress,secret front", {
    name = "the certificate of an ingress expires", check = "tls.kubernetes",
    says = "Secret default/front expires in 2 days.*ingress default/front uses it" }),
  fault(tls_secret("mounted", 3) .. [[k run mounted --image web --overrides \
    '{"spec": {"volumes": [{"name": "tls", "secret": {"secretName": "mounted"}}]}}']], "pod,secret mounted", {
    name = "a mounted certificate expires", check = "tls.kubernetes", says = "pod default/mounted uses it" }),
  fault("k create deployment worker --image crash --replicas 2", "deployment worker", { name = "pods crash",
    check = "kubernetes.pods", says = "worker.* crashes.*1 more pod", also = { "kubernetes.rollouts" } }),
  fault("k run typo --image bad", "pod typo", { name = "an image cannot be pulled", check = "kubernetes.pods",
    says = "default/typo cannot pull its image" }),
  fault([[k run picky --image web --overrides '{"spec": {"nodeSelector": {"disk": "ssd"}}}']], "pod picky", {
    name = "no node matches a pod", check = "kubernetes.pods", says = "picky is pending.*affinity" }),
  fault([[k create deployment api --image web --dry-run=client -o json |
    jq '.spec.template.spec.serviceAccountName = "gone"' | k create -f -]], "deployment api", {
    source = "Infinispan Operator: Make deploy fails due to missing ServiceAccount",
    name = "a rollout cannot create pods", check = "kubernetes.rollouts", says = "default/api is stuck.*gone" }),
  fault("k create service clusterip shop --tcp 80", "service shop", { name = "a selector matches no pod",
    source = "Restate: [Helm Chart] Service selector mismatch causes endpoints to not populate",
    check = "kubernetes.services", says = "shop has no endpoints.*app=shop matches no pod" }),
  fault("k create ingress lost --rule 'shop/cart=cart:80'", "ingress lost", { name = "a route has no service",
    check = "kubernetes.routes", says = "default/lost .*shop/cart: service cart does not exist" }),
  fault("k create ingress port --default-backend web:81", "ingress port", { name = "a route has a wrong port",
    check = "kubernetes.routes", says = "service web has no port 81; it has 80" }),
  fault(created("PersistentVolumeClaim", "data",
    '"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}'), "pvc data", {
    source = "consul-helm: Persistent Volume Claims is Pending",
    name = "a claim has no storage class", check = "kubernetes.claims", says = "default/data is unbound" }),
  fault(created("Node", "lost", '"status": {"conditions": [{"type": "Ready", "status": "False", '
    .. '"message": "container runtime is down"}]}'), "node lost", { name = "a node is not ready", host = "lost",
    check = "kubernetes.nodes", says = "is not ready" }),
}

local function site()
  tools.sh(KUBECTL .. tls_secret("unused", 2) .. tls_secret("valid", 90)
    .. "k create ingress valid --rule 'valid/=web:80,tls=valid'")
  tools.sh(KUBECTL .. "k create deployment web --image web; k create service clusterip web --tcp 80; "
    .. "k create deployment parked --image web --replicas 0; k create service clusterip parked --tcp 80")
  return tools.site(tools.inventory("control ansible_connection=local k8s_context=admin k8s_kubeconfig="
    .. os.getenv("LAB_K8S_KUBECONFIG")), "kubernetes,tls.kubernetes", '{ triage = { kubernetes = { grace = "2s" } } }')
end

return { faults = faults, site = site }
