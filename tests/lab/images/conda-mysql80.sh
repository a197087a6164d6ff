# Server and clients of MySQL 8.0.

# shellcheck source=../lib/conda.sh
source "$LAB_SOURCE/lib/conda.sh"
inputs() { echo "file lib/conda.sh"; }
make_it() { install_from_conda "$1" mysql-{server,client}=8.0.33; }
