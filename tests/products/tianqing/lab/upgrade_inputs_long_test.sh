#!/usr/bin/env bash
# Wrong inputs of an upgrade are refused before its first change, and corrected ones continue the run. Then the site gets a
# version that the guide does not know.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/tianqing/lab/upgrade.sh"

sed -i -E 's#^(  start = ).*#\1"10s",#' own/tianqing/site.lua
resume() { long resume --yes --answers answers.json last "$@"; }
target() { sed -i -E "s#^(site.target_version = ).*#\\1\"$1\"#" own/tianqing/site.lua; }
password() { on "$1" "echo root:$2 | chpasswd"; }
refused() {
  exits 5 "$1"
  holds "it says why" grep -qF -- "$2" "$TMPDIR/stderr"
  same "its changes" "" "$(changes_of last)"
}

procedure run upgrade "${upgrade[@]}" --port 2222
refused "a wrong port" "data1: nothing listens on port 2222"
procedure run upgrade "${upgrade[@]}" --user admin
refused "a user who has only a key" "could not log in as admin (app1: the login is refused"
for machine in app1 app2 app3 data1; do on "$machine" "id plain >/dev/null 2>&1 || useradd -m plain; echo plain:$LAB_TIANQING_PASSWORD | chpasswd"; done
procedure run upgrade "${upgrade[@]}" --user plain
refused "a user without sudo" "sudo"
target 10.6.0.2400
procedure run upgrade "${upgrade[@]:2}"
refused "a downgrade" "the site has version 10.6.0.2600, which is later than the target version 10.6.0.2400"
target 10.7.0.2800
package=${LAB_TIANQING_PACKAGE##*/}
tar -czf "$package" answers.json
procedure run upgrade "${upgrade[@]:2}" --package "$package"
refused "a package of something else" "it has no update.sh; replace the file, and resume"

# One run meets all of the following.
head -c 500000 "$LAB_TIANQING_PACKAGE" >"$package"
password data1 another-one
procedure run upgrade "${upgrade[@]:2}" --package "$package"
refused "one machine has another password" "could not log in as root (data1: the login is refused)"
password data1 "$LAB_TIANQING_PASSWORD"
resume
refused "half a download" "it is damaged or incomplete"
cp "$LAB_TIANQING_PACKAGE" "$package"
LAB_TIANQING_PASSWORD=mistyped resume
exits 5 "a resume with a mistyped password"
holds "it is the guard" grep -qF 'the guard "the installer can log in" does not allow' "$TMPDIR/stderr"
holds "the old sabre exists" kubectl -n default-sabre-server get deployment sabre-server -o name
"$LAB_COMMAND" break tianqing installer-login >/dev/null
resume
exits 2 "the installer itself cannot log in"
holds "it says how to continue" grep -qF 'so a resume asks whether the vendor agrees' "$TMPDIR/stderr"
"$LAB_COMMAND" mend tianqing installer-login >/dev/null
export LAB_TIANQING_PASSWORD=a-new-password
for machine in app1 app2 app3 data1; do password "$machine" "$LAB_TIANQING_PASSWORD"; done
on data1 systemctl stop bm-elasticsearch
resume --answer 'run the installer/retry 1=the vendor agrees'
exits 2 "the installer runs with the new password, but Elasticsearch is down"
holds "the health check says so" grep -qF 'the BM platform does not listen on port 9200 on data1' "$TMPDIR/stderr"
on data1 systemctl start bm-elasticsearch
LAB_TIANQING_PASSWORD='' resume
exits 0 "a resume after the installer needs no password"
same "images and installations" "$new_images 1" "$(images) $(installations)"

on app1 "cd /qaxdata/cli && mkdir 10.7.0.2900 && cp 10.7.0.2800/$package 10.7.0.2900/${package/2800/2900}"
procedure run upgrade "${upgrade[@]:2}"
refused "a later package on the server" 'set target_version = "10.7.0.2900"'
target 10.7.0.2900
resume --edited
exits 0 "the resume with that setting"
same "the images" "${new_images//2800/2900}" "$(images)"
target 10.7.0.2800
procedure run route
refused "a site that is ahead of the setting" "the site has version 10.7.0.2900, which is later than the target version 10.7.0.2800"
finish
