#pragma once
// The gate: every call of a binding passes it. It checks permissions, lists changes of a plan, and asks for
// confirmation.
#include <functional>
#include <memory>

#include "host/runtime/fiber/call.hpp"
#include "host/runtime/gate/scope.hpp"
#include "host/runtime/journal/journal.hpp"
#include "host/runtime/plan/plan.hpp"
#include "host/runtime/plan/signed_plan.hpp"

namespace opshost::gate {

enum class Mode : std::uint8_t {
  live,
  plan,  ///< reads are made, changes are listed and not sent
};

/// Why a procedure with these `uses` must not call the function; nullopt: it may.
std::optional<std::string> undeclared_use(const FunctionInfo& function, const std::map<std::string, Effect>& uses);

enum class Verdict : std::uint8_t { send, only_plan };

class Gate {
 public:
  /// Asks for confirmation and waits for the answer; false: no. A stop of the call ends the wait. Throws
  /// Error("answer.needed") without a terminal.
  using Confirm = std::function<Awaitable<bool>(Call& call, std::string question)>;

  Mode mode = Mode::live;
  bool observe_only = false;                  ///< --observe-only: every change is refused
  Confirm confirm_destroy;                    ///< set in the REPL, where every `destroy` needs a confirmation
  std::shared_ptr<journal::Journal> journal;  ///< nullptr: changes are not recorded
  Plan plan;
  std::shared_ptr<SignedPlan> signed_plan;  ///< --as-planned: the only changes that may be sent; nullptr: any

  /// Says what is planned or run. Under --as-planned, warns of what the plan was made with.
  void begin(About about);

  /// The fast path: a read outside of a procedure and of a plan.
  [[nodiscard]] bool passes_freely(const FunctionInfo& function, const Scope* scope) const {
    return function.effect == Effect::observe && mode == Mode::live && (scope == nullptr || !scope->uses);
  }

  /// True: the call needs a confirmation.
  [[nodiscard]] bool must_confirm(const FunctionInfo& function) const {
    return function.effect == Effect::destroy && mode == Mode::live && confirm_destroy != nullptr;
  }

  /// Decides about one call; throws Error if it is refused. `shown` returns the call's text for messages.
  [[nodiscard]] Verdict admit(const FunctionInfo& function, const Scope* scope, bool repeatable,
                              const std::function<std::string()>& shown) const;

 private:
  void check_capability(const FunctionInfo& function, const Scope& scope) const;
  static void check_step(const Scope& scope, const std::string& shown);
};

}  // namespace opshost::gate
