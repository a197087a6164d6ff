#pragma once
// One question for all changes of a line of the prompt, or of a one-liner: in production, and before they use sudo.
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/cli/session.hpp"
#include "host/runtime/fiber/call.hpp"
#include "host/runtime/fiber/event.hpp"

namespace opshost::cli {

class LineConsent {
 public:
  explicit LineConsent(const std::string& site) : LineConsent(site + " is in production", "for production") {}
  /// `reason` begins the question, and `purpose` follows "confirmed" in the record of an incident.
  LineConsent(std::string reason, std::string purpose) : reason_(std::move(reason)), purpose_(std::move(purpose)) {}

  /// The next change is asked about again.
  void begin_line() {
    answer_.reset();
    changes_.clear();
  }
  /// The person has agreed to this line in another question.
  void agree() { answer_ = answer_.value_or(true); }
  [[nodiscard]] const std::string& reason() const { return reason_; }
  /// True: the person agrees to what the line changes. Changes that begin at the same time, such as those of a fan-out,
  /// are listed in one question.
  Awaitable<bool> ask(Call& call, std::string change);

 private:
  Awaitable<void> ask_person(Call& call);
  [[nodiscard]] std::string question() const;

  std::string reason_;
  std::string purpose_;
  std::optional<bool> answer_;
  std::vector<std::string> changes_;  ///< that wait for the answer
  std::unique_ptr<Event> answered_;   ///< set while a person is asked
};

/// From now on, a line that changes `subject` needs a confirmation that names `user`.
void confirm_changes_as(std::string subject, const std::string& user);
/// That confirmation then also counts for production. nullptr ends it.
void share_confirmation_of_user(LineConsent* production);
/// Asks production's question before the line has begun a call, and in the line's own words. The gate then does not ask
/// again. True outside production.
Awaitable<bool> confirm_line(Call& call, std::string change);
/// While it is true, those changes need no confirmation.
void waive_confirmation_of_user(bool waives);
/// The next of those changes is asked about again.
void forget_confirmed_users();

/// The same question for `eval`, `hosts run` and `sql`, while it lives. They ask only at a terminal.
class OneLinerConsent {
 public:
  /// `is_agreed`: --yes, or the command needs no question.
  OneLinerConsent(const SessionOptions& options, Runtime& runtime, bool is_agreed);
  ~OneLinerConsent();
  OneLinerConsent(const OneLinerConsent&) = delete;
  OneLinerConsent& operator=(const OneLinerConsent&) = delete;

 private:
  std::optional<LineConsent> consent_;
};

}  // namespace opshost::cli
