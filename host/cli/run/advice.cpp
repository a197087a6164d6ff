#include "host/cli/run/advice.hpp"

#include <array>

#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/lua/sandbox/globals.hpp"

namespace opshost::cli {

namespace {

/// The advice for a failed command, if its message has no stderr to read. Empty: another advice, or it has.
std::string without_stderr(const std::string& advice, std::string_view message) {
  constexpr std::string_view kRead = "stderr in the message";
  const auto has = [message](std::string_view words) { return message.find(words) != std::string_view::npos; };
  const auto read = advice.find(kRead);
  if (read == std::string::npos || has("; stderr: ")) return {};
  const auto rest = advice.substr(read + kRead.size());
  if (has("; nothing on stderr; stdout: ")) return advice.substr(0, read) + "stdout in the message" + rest;
  return has("; it wrote nothing") ? "look up the exit code in the program's manual" + rest : "";
}

/// Drops "the message suggests a similar one" from the advice if the message suggests none.
std::string fitting(const std::string& advice, std::string_view message) {
  // The caller of ops.service has no `accept`; stdlib/internal/service_log.lua writes this sentence.
  if (advice.find("`accept`") != std::string::npos && message.find("\nThe service ") != std::string_view::npos)
    return "correct the cause that the message or the service's log shows";
  if (auto other = without_stderr(advice, message); !other.empty()) return other;
  const auto claim = advice.find("; the message suggests a similar one");
  const bool shows =
      message.find("did you mean") != std::string_view::npos || message.find("the nearest") != std::string_view::npos;
  constexpr std::string_view kUseSuggestion = "use the name the message suggests, or ";
  if (!shows && advice.starts_with(kUseSuggestion) && message.find(" has no method ") != std::string_view::npos)
    return advice.substr(kUseSuggestion.size());
  return shows ? advice : advice.substr(0, claim);
}

/// After a rollback that has sent nothing, a plain resume would go forward.
std::string in_direction_of(journal::RunJournal* run, std::string advice) {
  if (run == nullptr || run->history().last_process().mode != "rollback" || run->history().is_bound_to_rollback())
    return advice;
  for (const std::string_view words : {"then run or resume it", "then resume"}) {
    if (const auto at = advice.find(words); at != std::string::npos)
      return advice.replace(at, words.size(), "then resume with --rollback");
  }
  return advice;
}

/// The name in `attempt to call field 'popen' (a nil value)`: popen. Empty: another kind of error.
std::string_view nil_that_was_used(std::string_view message) {
  constexpr std::string_view kEnd = "' (a nil value)";
  if (message.find("attempt to ") == std::string_view::npos || !message.ends_with(kEnd)) return {};
  message.remove_suffix(kEnd.size());
  const auto quote = message.rfind('\'');
  return quote == std::string_view::npos ? std::string_view() : message.substr(quote + 1);
}

/// Advice for a removed library function. Lua's message has only the name of the field, because missing fields of
/// libraries are nil.
std::string advice_about_removed(std::string_view message) {
  const auto field = nil_that_was_used(message);
  if (field.empty()) return {};
  // A method can only belong to the string library: ("x"):dump().
  const bool is_method = message.find("method '") != std::string_view::npos;
  for (const auto& removed : removed_names()) {
    const auto dot = removed.name.find('.');
    if (dot == std::string_view::npos || removed.name.substr(dot + 1) != field) continue;
    if (is_method && removed.name.substr(0, dot) != "string") continue;
    return "scripts have no " + std::string(removed.name) + "; use " + std::string(removed.instead);
  }
  return {};
}

/// Advice for a method called on a plain table: the handles with that method, and how to get one.
std::string advice_about_method(std::string_view message, Runtime& runtime) {
  constexpr std::string_view kBegin = "attempt to call method '";
  const auto begin = message.find(kBegin);
  if (begin == std::string_view::npos) return {};
  const auto name = nil_that_was_used(message);
  std::string text;
  for (const auto* module : runtime.modules().declared()) {
    if (const auto handles = handles_with(*module, name); !handles.empty()) text += "; " + handles;
  }
  return text.empty() ? text : "`" + std::string(name) + "` is called on a value without methods" + text;
}

/// Advice for the use of a nil: Lua's message names the line, but not the cause.
std::string advice_about_nil(std::string_view message) {
  constexpr std::array<std::string_view, 2> kSigns{"a nil value", "nil with"};
  const bool uses_nil = message.find("attempt to ") != std::string_view::npos &&
                        std::any_of(kSigns.begin(), kSigns.end(), [&](std::string_view sign) {
                          return message.find(sign) != std::string_view::npos;
                        });
  return uses_nil ? "check the named line for a misspelt or unset name; lists begin at [1]" : "";
}

}  // namespace

const Value* hints_of(const Error& error) {
  const auto* internal = error.detail().field("internal");
  return internal == nullptr ? nullptr : internal->field("hints");
}

std::string advice_for(const Error& error, Runtime& runtime) {
  // If all items of a fan-out failed with the same error, its advice helps more.
  if (error.code() == "group.failed" && error.cause() != nullptr) return advice_for(*error.cause(), runtime);
  // The message already contains the advice. A library has no other way to say so.
  if (error.message().find("End this run with `opshost abandon") != std::string::npos) return {};
  if (error.code() == "script.undeclared" && error.message().find("; ") != std::string::npos) return {};
  for (auto advice : {advice_about_method(error.message(), runtime), advice_about_removed(error.message()),
                      advice_about_nil(error.message())}) {
    if (!advice.empty()) return advice;
  }
  if (const auto* hints = hints_of(error); hints != nullptr && hints->field("advice") != nullptr)
    return text_field(*hints, "advice");
  runtime.modules().find("ops");  // declares the errors that every script can raise
  for (const auto* module : runtime.modules().declared()) {
    for (const auto& declared : module->errors) {
      if (declared.code == error.code())
        return in_direction_of(runtime.vm().context().run, fitting(declared.advice, error.message()));
    }
  }
  return {};
}

}  // namespace opshost::cli
