# Redis and PostgreSQL for the Tianqing site.

# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"
inputs() { suite_inputs; }
make_it() {
  unpack_suite "$1" bookworm redis-server postgresql-15 || return
  # Only PostgreSQL's JIT compiler needs these.
  rm -rf "$1"/usr/lib/x86_64-linux-gnu/lib{LLVM,z3}* "$1"/usr/lib/postgresql/15/lib/{bitcode,llvmjit*}
}
