#include "host/runtime/gate/consent.hpp"

#include <utility>

#include "host/runtime/gate/touches_nothing.hpp"

namespace opshost::gate {

namespace {

Gate::Confirm& consent_in_use() {
  static Gate::Confirm consent;
  return consent;
}

}  // namespace

void ask_before_changes(Gate::Confirm consent) { consent_in_use() = std::move(consent); }

const Gate::Confirm* question_before(const FunctionInfo& function, const Gate& gate) {
  if (gate.must_confirm(function)) return &gate.confirm_destroy;
  const bool is_change =
      function.effect != Effect::observe && function.touches != kTouchesNothing && gate.mode == Mode::live;
  return is_change && consent_in_use() ? &consent_in_use() : nullptr;
}

}  // namespace opshost::gate
