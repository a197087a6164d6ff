#pragma once
// A saved plan that a run is held to (`run --as-planned FILE`): the first change that is not in it is not sent, nor any
// change after that.
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "host/runtime/gate/scope.hpp"
#include "host/runtime/journal/journal.hpp"
#include "host/runtime/plan/changes_made.hpp"
#include "host/runtime/plan/plan.hpp"

namespace opshost::journal {
class History;
}

namespace opshost::gate {

class SignedPlan {
 public:
  /// Reads a file of `opshost plan --save`. Throws Error("usage.option"), also for one that is not as it was saved.
  static std::shared_ptr<SignedPlan> read(const std::string& path);
  /// `name` is the file's name in messages.
  SignedPlan(Value document, std::string name);

  /// Returns how the run differs from the plan before it begins, in its parameters, its folder and its Lua files: "it
  /// was made with --target "ark1", and this run is with --target "ark2"".
  std::vector<std::string> begin(const About& about);
  /// `loaded` returns the Lua files of the run as in a journal: {name, sha256, origin}. By them the plan knows whether
  /// undos and clean-ups are those that were signed.
  void compare_files(std::function<ValueList()> loaded) { loaded_ = std::move(loaded); }
  /// The run was held to this plan before. If it has left the plan, the order of its changes counts further on.
  void resume(const journal::History& history);

  /// Checks a change before its intent is written. Throws Error("gate.not_planned"). Returns the change's index in the
  /// plan, for give_back; nullopt: it puts back what a planned step did.
  std::optional<std::size_t> admit(const journal::Intent& intent, const Scope* scope);
  /// A step, group, item or called procedure of the run begins or ends. What the plan has after it waits for its end.
  void begin_part(const std::string& path) { ++open_parts_[path]; }
  void end_part(const std::string& path);
  /// The change failed and may be sent again.
  void give_back(std::size_t change) { made_.forget(change); }

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const Value& document() const { return document_; }
  /// SHA-256 of the document.
  [[nodiscard]] const std::string& sha256() const { return sha256_; }

 private:
  struct Planned {
    std::size_t number = 0;
    std::string step{};
    std::string function{};
    Value subject{};
    std::string path{};
    ValueList arguments{};
    Value content{};
    Value file{};  ///< the SHA-256 of a file that the call sends
  };
  /// A call of the run as the plan would have it.
  struct Sent {
    const journal::Intent& intent;
    std::string step;
    std::string subject;
    std::string path;
    ValueList arguments;
  };
  /// The changes of one function in one step and place, in order.
  struct Calls {
    std::vector<std::size_t> changes{};
    std::size_t next = 0;       ///< those before it are made, or late
    std::size_t forgotten = 0;  ///< `next` is right as long as the number of forgotten changes is this one
  };
  /// What a step may do beside its planned changes.
  struct MayAlso {
    bool undo = false;
    bool clean_up = false;  ///< what it has to put back depends on where the run fails
  };

  void read_changes();
  void read_steps();
  void begin_attempt(const std::string& step, const Scope* scope);
  [[nodiscard]] bool may_also_do(const std::string& step) const;
  [[nodiscard]] std::vector<std::string> edited_files() const;
  [[nodiscard]] std::string difference_of_run() const;
  [[nodiscard]] std::string difference_of_place(const Planned& planned, const Sent& sent) const;
  [[nodiscard]] bool is_planned(const Planned& planned, const Sent& sent) const;
  std::optional<std::size_t> find(const Sent& sent);
  void check_turn(std::size_t change, const Sent& sent);
  [[nodiscard]] std::string open_part(const std::string& path, const std::string& step) const;
  [[nodiscard]] std::string refusal(const Sent& sent);

  std::string name_;
  Value document_;
  std::string sha256_;
  About about_;
  std::string folder_;
  std::vector<Planned> changes_;
  ChangesMade made_;
  std::unordered_map<std::string, Calls> calls_;             ///< by step, function and subject
  std::map<std::string, std::vector<std::size_t>> by_step_;  ///< indices
  std::map<std::string, MayAlso> may_also_;                  ///< by step
  std::map<std::string, std::shared_ptr<Step>> attempts_;    ///< the current attempt of each step
  std::unordered_map<std::string, std::size_t> open_parts_;  ///< path -> how often it has begun and not ended
  std::vector<std::string> differences_;                     ///< of the run's parameters and folder
  std::function<ValueList()> loaded_;
  std::string first_refused_;  ///< the first call that was not in the plan; empty: none
};

}  // namespace opshost::gate
