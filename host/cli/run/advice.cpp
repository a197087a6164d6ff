#include "host/cli/run/advice.hpp"

#include "host/cli/run/message_words.hpp"
#include "host/runtime/base/os/address_limit.hpp"
#include "host/runtime/base/shown_detail.hpp"
#include "host/runtime/declare/declared_advice.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/lua/sandbox/globals.hpp"

namespace opshost::cli {

namespace {

/// True if the stream of a command has a line. A journal has only the size of a long one.
bool has_line(const Value& result, std::string_view stream) {
  const auto* output = result.field(stream);
  if (output == nullptr || output->is_null()) return false;
  const auto* text = output->get_if<std::string>();
  return text == nullptr || text->find_first_not_of("\r\n") != std::string::npos;
}

/// The advice for an exit code, where the declared one is not true. Empty: it is.
std::string advice_about_exit(const Error& error) {
  const auto& code = error.code();
  const auto& result = error.detail();
  // `accept` would not help, and a signal was opshost's own.
  if (message_words::has_ended_line(text_field(result, "stderr")))
    return "correct the command that has failed, or allow its failure with `|| true`; see `opshost help commands`";
  if (code != "ssh.exit" && code != "local.exit" && code != "docker.exit" && code != "k8s.exit") return {};
  // The caller of ops.service has no `accept`.
  if (const auto* hints = hints_of(error); hints != nullptr && hints->field("has_service_log") != nullptr)
    return "correct the cause that the message or the service's log shows";
  if (code == "k8s.exit" || result.field("stderr") == nullptr || has_line(result, "stderr")) return {};
  const std::string or_accept = "; add the code to `accept` if it is expected";
  if (has_line(result, "stdout") || has_line(result, "stdout_tail"))
    return std::string("read the ") + (code == "ssh.exit" ? "command" : "program") + "'s stdout in the message" +
           or_accept;
  const auto wrote = [&result](const std::string& stream) {
    const auto* dropped = result.field(stream + "_dropped");
    return !text_field(result, stream).empty() || (dropped != nullptr && describe(*dropped) != "0");
  };
  return wrote("stdout") || wrote("stderr") ? "" : "look up the exit code in the program's manual" + or_accept;
}

/// The declared advice, unless it is not true of this error or this run.
std::string fitting(const ErrorInfo& declared, const Error& error, journal::RunJournal* run) {
  if (const auto& limit = lowering_address_limit(); limit && error.code() == "script.memory")
    return "raise `" + *limit + "` first, which allows less than --memory does";
  if (auto other = advice_about_exit(error); !other.empty()) return other;
  if (run == nullptr || !advises_resume(declared)) return advice_of(declared);
  const auto& history = run->history();
  if (history.rolled_back()) return {};
  // After a rollback that has sent nothing, a plain resume would go forward.
  const bool needs_option = history.last_process().mode == "rollback" && !history.is_bound_to_rollback();
  return advice_of(declared) + (needs_option ? "; to continue the rollback, add --rollback" : "");
}

/// Advice for a removed library function. Lua's message has only the name of the field, because missing fields of
/// libraries are nil.
std::string advice_about_removed(std::string_view message) {
  const auto field = message_words::nil_that_was_used(message);
  if (field.empty()) return {};
  // A method can only belong to the string library: ("x"):dump().
  const bool is_method = message_words::calls_method(message);
  for (const auto& removed : removed_names()) {
    const auto dot = removed.name.find('.');
    if (dot == std::string_view::npos || removed.name.substr(dot + 1) != field) continue;
    if (is_method && removed.name.substr(0, dot) != "string") continue;
    return "scripts have no " + std::string(removed.name) + "; use " + std::string(removed.instead);
  }
  return {};
}

/// Advice for a method called on a plain table or a record: the handles with that method, and how to get one.
std::string advice_about_method(const Error& error, Runtime& runtime) {
  const bool is_call = message_words::calls_method(error.message());
  if (!is_call && error.code() != "usage.unknown_name") return {};
  const auto name =
      is_call ? message_words::nil_that_was_used(error.message()) : message_words::unknown_field(error.message());
  std::string text;
  for (const auto* module : runtime.modules().declared()) {
    if (const auto handles = handles_with(*module, name); !handles.empty()) text += "; " + handles;
  }
  if (text.empty()) return text;
  if (is_call) return "`" + std::string(name) + "` is called on a value without methods" + text;
  return "use one of its fields. A record has no method `" + std::string(name) + "`" + text;
}

/// Advice for the use of a nil: Lua's message names the line, but not the cause.
std::string advice_about_nil(std::string_view message) {
  if (!message_words::uses_nil(message)) return {};
  return "check the named line for a misspelt or unset name; lists begin at [1]";
}

}  // namespace

const Value* hints_of(const Error& error) { return internal_field(error, "hints"); }

std::string advice_for(const Error& error, Runtime& runtime) {
  // If all items of a fan-out failed with the same error, its advice helps more.
  if (error.code() == "group.failed" && error.cause() != nullptr) return advice_for(*error.cause(), runtime);
  for (auto advice : {advice_about_method(error, runtime), advice_about_removed(error.message()),
                      advice_about_nil(error.message())}) {
    if (!advice.empty()) return advice;
  }
  if (const auto* hints = hints_of(error); hints != nullptr && hints->field("advice") != nullptr)
    return text_field(*hints, "advice");
  runtime.modules().find("ops");  // declares the errors that every script can raise
  for (const auto* module : runtime.modules().declared()) {
    for (const auto& declared : module->errors) {
      if (declared.code == error.code()) return fitting(declared, error, runtime.vm().context().run);
    }
  }
  return {};
}

}  // namespace opshost::cli
