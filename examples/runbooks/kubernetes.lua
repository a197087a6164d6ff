-- Releases an application on Kubernetes: a Job migrates the database, Helm rolls out the image, and a check follows.
-- The old pods serve until the new ones are ready, so the chart needs a readiness probe, and the migration must keep
-- the old version working. A rollback returns to the earlier revision, and does not undo the migration.
--
--   opshost plan kubernetes.lua --context prod --chart ./chart --image shop:2.1 --url https://shop.example/health
local helm, k8s, procedure = require "everyday.helm", require "k8s", require "ops.procedure"
local param = procedure.param

return procedure.define {
  summary = "Migrate the database and upgrade a Helm release",
  params = {
    context = param.string { doc = "the context of the kubeconfig" },
    namespace = param.string { default = "shop", doc = "the namespace" },
    release = param.string { default = "shop", doc = "the name of the Helm release" },
    chart = param.string { doc = "the chart, as for helm" },
    chart_version = param.string { optional = true, doc = "its version; needed for a chart in a repository" },
    values = param.strings { optional = true, doc = "the files with the release's other values" },
    image = param.string { doc = "the new image" },
    image_key = param.string { default = "image", doc = "the chart's value for it, such as web.image" },
    helm_arguments = param.strings { optional = true, doc = "further flags, such as --force-conflicts" },
    workload = param.string { optional = true, doc = "whose settings the migration gets, if several run the image" },
    secrets = param.strings { default = {}, doc = "Secrets with further variables for the migration" },
    allow_old_settings = param.boolean { default = false, doc = "the migration works with the deployed settings" },
    migrate = param.string { default = "./manage.py migrate", doc = "the command of the migration, in that image" },
    url = param.string { doc = "the health check of the application" },
    timeout = param.duration { default = "5m", doc = "how long the rollout may take" },
  },
  uses = { k8s = "destroy", ["local"] = "change", http = "observe" },
  run = function(ctx, p)
    local cluster = k8s.connect { context = p.context, namespace = p.namespace }
    if not (p.chart_version or p.chart:find("^[./]") or p.chart:find("%.tgz$") or not p.chart:find("/")) then
      ctx:refuse("give --chart-version, or a new image also brings the newest chart; begin a local path with ./")
    end
    local release = { chart = p.chart, version = p.chart_version, values_files = p.values, image = p.image,
      image_key = p.image_key, arguments = p.helm_arguments, url = p.url, timeout = p.timeout }
    helm.check(ctx, cluster, p.release, release)
    helm.job(ctx, cluster, p.release, release, { command = { "sh", "-c", p.migrate }, workload = p.workload,
      secrets = p.secrets, allow_old_settings = p.allow_old_settings })
    helm.release(ctx, cluster, p.release, release)
  end,
}
