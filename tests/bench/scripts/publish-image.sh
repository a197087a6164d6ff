#!/usr/bin/env bash
# publish-image.sh FOLDER MEGABYTES: an image of that size as FOLDER/MEGABYTES.tar and in the lab's registry, and a login
# in FOLDER/config.json. The layer is uploaded uncompressed: `docker push` would spend most of the bench on gzip.
set -euo pipefail
cd "$1"
size=$2 repository=http://$LAB_REGISTRY/v2/bench
docker -H "unix://$LAB_DOCKER_SOCKET" --config . login -u "$LAB_REGISTRY_USER" --password-stdin "$LAB_REGISTRY" \
  <<<"$LAB_REGISTRY_PASSWORD"

request() { curl -sSf --noproxy '*' -u "$LAB_REGISTRY_USER:$LAB_REGISTRY_PASSWORD" "$@"; }

# upload FILE TYPE: prints its entry for the manifest.
upload() {
  local digest location
  digest=sha256:$(openssl sha256 -r "$1" | cut -d ' ' -f 1)
  location=$(request -X POST -w '%header{location}' "$repository/blobs/uploads/")
  request -T "$1" "$location&digest=$digest"
  jq -n --arg digest "$digest" --arg type "application/vnd.oci.image.$2" --argjson size "$(stat -c %s "$1")" \
    '{mediaType: $type, digest: $digest, size: $size}'
}

truncate -s "${size}MB" content
tar cf layer.tar content
layer=$(upload layer.tar layer.v1.tar)
jq --arg arch "$(dpkg --print-architecture)" \
  '{architecture: $arch, os: "linux", config: {}, rootfs: {type: "layers", diff_ids: [.digest]}}' <<<"$layer" >image.json
config=$(upload image.json config.v1+json)
request -X PUT -H 'Content-Type: application/vnd.oci.image.manifest.v1+json' \
  -d "{\"schemaVersion\": 2, \"config\": $config, \"layers\": [$layer]}" "$repository/manifests/$size"

echo "[{\"Config\": \"image.json\", \"RepoTags\": [\"$LAB_REGISTRY/bench:$size\"], \"Layers\": [\"layer.tar\"]}]" >manifest.json
tar cf "$size.tar" manifest.json image.json layer.tar
rm content layer.tar
