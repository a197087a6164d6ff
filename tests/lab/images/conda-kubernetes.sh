# The programs of Kubernetes 1.34, as conda-forge builds them. Debian has no package of the servers, and the source of a
# recent version needs a Go that Debian 12 lacks. They need only the C library.

KUBERNETES_VERSION=1.34.3

inputs() { :; }

make_it() {
  micromamba create --yes --quiet --root-prefix "$1/conda" --prefix "$1/conda/kubernetes" --override-channels \
    --channel conda-forge --no-deps kubernetes-{server,node,client}="$KUBERNETES_VERSION"
  mkdir "$1/bin"
  cp "$1"/conda/kubernetes/bin/{kube-apiserver,kube-controller-manager,kubelet,kubectl} "$1/bin/"
  rm -rf "$1/conda"
}
