#pragma once
// The exit codes of children.
#include <signal.h>

namespace opshost {

/// Restores the default handling of SIGCHLD; call it before a fork. If the parent process ignored SIGCHLD, which is
/// inherited, the kernel would discard the exit codes of our children.
inline void keep_exit_codes() {
  struct sigaction now = {};
  sigaction(SIGCHLD, nullptr, &now);
  if (now.sa_handler != SIG_IGN && (now.sa_flags & SA_NOCLDWAIT) == 0) return;
  if (now.sa_handler == SIG_IGN) now.sa_handler = SIG_DFL;
  now.sa_flags &= ~SA_NOCLDWAIT;
  sigaction(SIGCHLD, &now, nullptr);
}

}  // namespace opshost
