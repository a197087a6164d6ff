#pragma once
// A nested call that continues although the outer call was stopped.
#include <string>

#include "host/runtime/fiber/call.hpp"

namespace opshost::local {

class UnstoppableCall final : public Call {
 public:
  using Call::Call;
  void note(const std::string&, Value) override {}
  Awaitable<void> run_callback(int, ValueList) override { co_return; }
};

}  // namespace opshost::local
