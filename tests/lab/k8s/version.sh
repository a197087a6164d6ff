# Selects the version of the groups k8s and k8s-node. Each function prints the group of that version.

# 1.34 is a download of seconds, 1.20 a build of minutes.
default_k8s_group() {
  if command -v micromamba >/dev/null || have_artefact conda-kubernetes; then echo k8s34; else echo k8s20; fi
}

# A running lab keeps the version that it started with, even if PATH or the cache changes.
k8s_group_of_lab() {
  if [[ -L $LAB_DIR/artefacts/conda-kubernetes ]]; then
    echo k8s34
  elif [[ -L $LAB_DIR/artefacts/suite-bookworm-kubernetes ]]; then
    echo k8s20
  else
    default_k8s_group
  fi
}
