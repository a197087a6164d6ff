#!/usr/bin/env bash
# The runbook `kubernetes`: the settings of its Job, and what it refuses before that Job.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/kubernetes/cluster.sh"

echo '{ label: app, database: "mysql://db/shop" }' >chart/values.yaml
cat >chart/templates/shop.yaml <<'END'
{ apiVersion: v1, kind: ServiceAccount, metadata: { name: shop } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: {{ .Values.config | default "shop" }} }, data: { MODE: live } }
---
{ apiVersion: v1, kind: Service, metadata: { name: shop }, spec: { selector: { {{ .Values.label }}: shop },
  ports: [{ port: 80, targetPort: 8080 }] } }
{{- range list "shop-web" .Values.second | compact }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ . }} }
spec:
  replicas: {{ if $.Values.claim }}0{{ else }}1{{ end }}
  selector: { matchLabels: { {{ $.Values.label }}: shop } }
  template:
    metadata: { labels: { app: shop, name: shop } }
    spec:
      serviceAccountName: shop
      imagePullSecrets: [{ name: registry }]
      terminationGracePeriodSeconds: 0
      nodeSelector:
      volumes:
        - { name: made, emptyDir: {} }
        - { name: data, {{ if $.Values.claim }}persistentVolumeClaim: { claimName: data }{{ else }}emptyDir: {}{{ end }} }
      initContainers:
        - { name: configure, image: "{{ $.Values.image }}", command: [sh, -c, echo made >/made/file],
            volumeMounts: [{ name: made, mountPath: /made }] }
        - { name: wait, image: "{{ $.Values.image }}", command: ["true"] }
      containers:
        - { name: proxy, image: "lab/busybox:1", command: [sleep, "9999"] }
        - name: web
          image: "{{ $.Values.image }}"
          command: [sh, -c, "echo shop >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"]
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 }
          env: [{ name: DATABASE, value: "{{ $.Values.database }}" }, { name: ROLE, value: {{ . }} },
            { name: DB_PASSWORD, value: Plum-Example-7 }, { name: CACHE, value: "redis://shop:Pear-Example-8@cache/" }]
          envFrom: [{ configMapRef: { name: {{ $.Values.config | default "shop" }} } }]
          volumeMounts: [{ name: made, mountPath: /made }, { name: data, mountPath: /data }]
{{- end }}
END
# shellcheck disable=SC2016  # for the Job's shell
release+=(--image "$new" --values values.yaml --migrate 'echo $DATABASE $MODE $EXTRA $(cat /made/file)')
values() { echo "{ $1 }" >values.yaml; }
job() { kubectl get job shop-migrate -o "jsonpath=$1"; }
migrated() { same "the Job's log" "$1" "$(kubectl logs job/shop-migrate -c web)"; }
# refused TEXT [ARGUMENT...]
refused() {
  long run "${release[@]}" "${@:2}"
  exits 5 "refused: $1"
  mentions "$1"
  same "the Jobs" "" "$(kubectl get jobs -o name)"
}

values ""
refused "the Job needs ConfigMap/shop"
helm install shop ./chart --set "image=$old" --wait >/dev/null
release=("${release[@]/$url/http://shop.lab.test/}")
refused "cannot be checked"
release=("${release[@]/http:\/\/shop.lab.test\//$url}")
values "label: name"
refused "field is immutable"
values "second: shop-worker"
refused "Deployment/shop-web, Deployment/shop-worker"
kubectl create -f - >/dev/null <<<'{ "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": { "name": "data" },
  "spec": { "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": "1Mi" } } } }'
values "claim: true, database: 'sqlite:////data/shop'"
refused "the database in DATABASE is a file in /data"

kubectl set env deployment/shop-web -c web EXTRA=by-hand >/dev/null
values "database: 'mysql://new/shop'"
run plan --save plan.json "${release[@]}"
exits 10 "the plan"
long run --as-planned plan.json
exits 0 "the release"
migrated "mysql://new/shop live by-hand made"
same "its account, pull secret and containers" "shop registry configure web" \
  "$(job '{..serviceAccountName} {..imagePullSecrets[*].name} {..initContainers[*].name} {..containers[*].name}')"
same "its probe, and the label of the Service" "" "$(job '{..readinessProbe}{.spec.template.metadata.labels.app}')"
same "files with a password of the chart" "" \
  "$(grep -lE 'P(lum|ear)-Example' plan.json "$OPSHOST_STATE"/runs/*/journal.jsonl "$TMPDIR"/std*)"
run plan "${release[@]}"
exits 0 "nothing is left to do"

kubectl create secret generic admin --from-literal DATABASE=mysql://admin@db/shop >/dev/null
values "config: shop-2"
kubectl delete job shop-migrate >/dev/null
refused "the Job would get the old settings"
long run "${release[@]}" --secrets admin --allow-old-settings
exits 0 "a release with a new ConfigMap, and a Secret for the migration"
migrated "mysql://admin@db/shop live by-hand made"

values "config: shop-2, claim: true"
long run "${release[@]:0:7}" --url "${url%%/api/*}/version" "${release[@]:9}"
exits 0 "a release with a claim for one node"
shows "the Job runs without /data"
same "the Job's volumes" made "$(job '{..volumes[*].name}')"
finish
