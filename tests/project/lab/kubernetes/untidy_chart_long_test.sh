#!/usr/bin/env bash
# The runbook `kubernetes` with the chart of `helm create`, after changes with kubectl.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/kubernetes/cluster.sh"

rm -r chart
helm create chart >/dev/null
sed -i 's/^\( *\)imagePullPolicy:.*/&\n\1command: [sh, -c, {{ .Values.script | quote }}]/
  s/^\( *\)containers:/\1terminationGracePeriodSeconds: 1\n&/' chart/templates/deployment.yaml
cat >values.yaml <<'END'
fullnameOverride: shop
readinessProbe: { periodSeconds: 1 }
script: echo shop >/tmp/index.html; exec httpd -f -p 80 -h /tmp
END
helm install shop ./chart -f values.yaml --set "image.repository=${old%:*}" --set-string image.tag=1 --wait >/dev/null
kubectl create secret generic database --from-literal DATABASE=shop >/dev/null
release+=(--values values.yaml --image "$new" --secrets database --migrate 'set | grep ^DATABASE=')
image() { kubectl get deployment shop -o 'jsonpath={..image}'; }

long run "${release[@]}" --image-key web.image
exits 5 "a key that the chart does not read"
same "the Jobs" "" "$(kubectl get jobs -o name)"

kubectl scale deployment shop --replicas 2 >/dev/null
long run "${release[@]}"
exits 2 "a conflict with kubectl scale"
shows "--force-conflicts"
long resume last --rollback --answer "undo: helm shop in $ns/conflicts=overwrite"
exits 0 "its rollback"
same "the image" "$old" "$(image)"

kubectl scale deployment shop --replicas 2 >/dev/null
release+=(--helm-arguments=--force-conflicts)
long run "${release[@]}"
exits 0 "the release"
same "the image" "$new" "$(image)"
kubectl rollout undo deployment shop >/dev/null
long run "${release[@]}"
exits 0 "the same release after kubectl rollout undo"
same "the image" "$new" "$(image)"

sed -i 's/^script:.*/script: echo no database; exit 3/' values.yaml
long run "${release[@]}" --timeout 10s
exits 2 "a crash loop"
shows "no database"
long resume last --rollback --yes
exits 0 "its rollback"
finish
