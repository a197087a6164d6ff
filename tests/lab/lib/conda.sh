# Servers from conda-forge, for versions that no Debian suite has. A recipe images/conda-NAME.sh lists this file in its
# inputs and calls install_from_conda. A group declares "group_obstacle() { conda_obstacle conda-NAME; }".

# install_from_conda DIR PACKAGE...: installs the packages with their libraries in DIR/usr. The programs find their
# libraries after the artefact has been moved, but not their other files: give them those paths as options.
install_from_conda() {
  local dir=$1
  shift
  micromamba create --yes --quiet --root-prefix "$dir/conda" --prefix "$dir/usr" --override-channels \
    --channel conda-forge "$@"
  rm -rf "$dir/conda" "$dir"/usr/{include,man,mysql-test} "$dir"/usr/lib/*.a
}

# conda_obstacle ARTEFACT: why it is neither in the cache nor can be created; empty: no obstacle.
conda_obstacle() {
  have_artefact "$1" || command -v micromamba >/dev/null || echo "micromamba is not installed, which fetches $1 from conda-forge"
}
