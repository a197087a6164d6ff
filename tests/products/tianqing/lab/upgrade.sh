# shellcheck shell=bash
# shellcheck disable=SC2034  # for the tests
# Sourced after site.sh by the tests of tianqing.upgrade.

# The site was first installed as a version with the old sabre.
upgrade=(--package "$LAB_TIANQING_PACKAGE" --password env:LAB_TIANQING_PASSWORD --first 10.5.0.1000)
jq -n '{"tianqing.route/clients": "none", "tianqing.route/Xinghai": "yes", "tianqing.route/route": "direct",
  "way back": "the installer'"'"'s backup", "platform check/EDR": "not used"}' >answers.json

images() { kubectl get deployments --all-namespaces -o json | jq -r '.items[].spec.template.spec.containers[0].image' | sort | paste -sd ' '; }
new_images="tianqing/darwin-cdn:10.7.0.2800 tianqing/edge2:10.7.0.2800 tianqing/proxy-pp:10.7.0.2800 tianqing/styx-file-assessment-go:10.7.0.2800 tianqing/web:10.7.0.2800"
# installations: how often the installer began.
installations() { on app1 'cat /var/lib/tianqing-upgrades 2>/dev/null | wc -l'; }
installs() { [[ $(kubectl get deployment proxy-pp -o 'jsonpath={.spec.template.spec.containers[0].image}') == *:10.7.0.2800 ]]; }
# wait_for_installer: until it is in the middle. Uploading, unpacking and checking take a while.
wait_for_installer() { for _ in 1 2 3 4 5 6; do ! wait_until installs >/dev/null || break; done; }
