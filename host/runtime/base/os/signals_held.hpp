#pragma once
// Blocks signals in the calling thread, and in threads it starts, while this object lives. Only the watchdog's thread
// handles signals. Crash signals are not blocked, because a crash would then print no message.
#include <signal.h>

#include "host/runtime/base/os/crash_message.hpp"

namespace opshost {

class SignalsHeld {
 public:
  SignalsHeld() {
    sigset_t all;
    sigfillset(&all);
    remove_crash_signals(all);
    pthread_sigmask(SIG_SETMASK, &all, &before_);
  }
  ~SignalsHeld() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  SignalsHeld(const SignalsHeld&) = delete;
  SignalsHeld& operator=(const SignalsHeld&) = delete;

 private:
  sigset_t before_{};
};

}  // namespace opshost
