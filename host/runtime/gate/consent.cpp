#include "host/runtime/gate/consent.hpp"

#include <map>
#include <utility>

#include "host/runtime/gate/touches_nothing.hpp"

namespace opshost::gate {

namespace {

Gate::Confirm& consent_in_use() {
  static Gate::Confirm consent;
  return consent;
}

std::map<std::string, Gate::Confirm>& consent_by_subject() {
  static std::map<std::string, Gate::Confirm> consents;
  return consents;
}

}  // namespace

void ask_before_changes(Gate::Confirm consent) { consent_in_use() = std::move(consent); }

const Gate::Confirm* question_before(const FunctionInfo& function, const Gate& gate) {
  if (gate.must_confirm(function)) return &gate.confirm_destroy;
  const bool is_change =
      function.effect != Effect::observe && function.touches != kTouchesNothing && gate.mode == Mode::live;
  return is_change && consent_in_use() ? &consent_in_use() : nullptr;
}

void ask_before_changes_of(std::string subject, Gate::Confirm consent) {
  consent_by_subject().emplace(std::move(subject), std::move(consent));
}

const Gate::Confirm* question_about(const std::string& subject, const Scope* scope) {
  if (scope != nullptr && scope->uses) return nullptr;
  for (const auto& [whole, consent] : consent_by_subject()) {
    if (subject == whole || subject.starts_with(whole + " > ")) return &consent;
  }
  return nullptr;
}

}  // namespace opshost::gate
