#include "host/runtime/journal/change.hpp"

#include <algorithm>

#include "host/runtime/base/text/call_text.hpp"
#include "host/runtime/journal/records.hpp"
#include "host/runtime/journal/stored_messages.hpp"

namespace opshost::journal {

namespace {

bool may_be_applied(const Value& error) {
  const auto* maybe = error.field("maybe_applied");
  return maybe != nullptr && *maybe == Value(true);
}

/// A command that ran counts as sent, whatever its exit code was.
bool has_run(const std::string& code) { return code.ends_with(".exit") || code.ends_with(".signal"); }

/// A timeout or a stop proves nothing about the host, unless the client has seen the command end.
bool was_killed(const Value& tracked, const Value& error) {
  const auto code = text_field(error, "code");
  if (code != "cancelled" && !code.ends_with(".timeout")) return false;
  if (tracked.field("is_always_killed") != nullptr) return true;
  if (const auto* stated = error.field("was_killed")) return *stated == Value(true);
  return stored_messages::says_killed(bytes_field(error, "message"));
}

}  // namespace

bool counts_as_sent(const Error& error) { return error.is_maybe_applied() || has_run(error.code()); }

bool Change::sent() const {
  return !answered || !error || may_be_applied(*error) || has_run(text_field(*error, "code"));
}

// The last one counts: a program in a container without a shell needs a second exec.
const Value* Change::note(std::string_view key) const {
  const auto found = std::ranges::find_last(notes, key, &ValueMap::value_type::first);
  return found.empty() ? nullptr : &found.front().second;
}

bool Change::can_be_asked() const {
  const Value* tracked = note(kTracked);
  if (tracked == nullptr || note(kUntracked) != nullptr) return false;
  if (!answered) return true;
  if (text_field(*tracked, "kind") == "job") return sent();
  if (!error || !may_be_applied(*error)) return false;
  return !text_field(*error, "code").ends_with(".timeout") || !was_killed(*tracked, *error);
}

bool Change::may_be_running() const {
  if (!can_be_asked() || text_field(*note(kTracked), "kind") != "run") return false;
  return !error || !was_killed(*note(kTracked), *error);
}

std::string Change::state() const {
  if (!answered) return "no answer was recorded";
  if (!error) return "sent";
  const auto* what = !sent()                  ? "not applied: "
                     : may_be_applied(*error) ? "may have been applied: "
                                              : "it ran and failed: ";
  return what + text_field(*error, "code");
}

std::string call_text(const Change& change) {
  if (!change.description.empty()) return change.description;
  const auto arguments = from_journal_form(change.arguments);
  const auto* list = arguments.get_if<ValueList>();
  return whole_call_text(change.function, list == nullptr ? ValueList() : *list, change.subject);
}

std::string change_text(const Change& change) {
  std::string text = call_text(change) + ": " + change.state();
  for (const auto& [key, value] : change.notes) {
    if (key == kTracked && value.field("pid") != nullptr) continue;  // which is a note of its own
    const Value* name = key == kTracked ? value.field("name") : nullptr;
    text += ", " + key + (name == nullptr ? " " : " as ") + describe(name == nullptr ? value : *name);
  }
  return text;
}

}  // namespace opshost::journal
