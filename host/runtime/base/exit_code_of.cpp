#include "host/runtime/base/exit_code_of.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "host/runtime/base/exit_codes.hpp"

namespace opshost {

namespace {

/// True for a refusal by a guard, a precondition, a person, or another run's lock.
bool is_refusal(std::string_view code) {
  constexpr std::array<std::string_view, 14> kRefusals{
      "gate.observe_only",  "gate.not_confirmed",      "gate.not_planned",     "procedure.guard",
      "procedure.require",  "procedure.unvisited",     "procedure.unfinished", "procedure.target_busy",
      "procedure.run_busy", "procedure.nothing_to_do", "journal.newer",        "journal.copy_taken",
      "procedure.paused",   "procedure.no_return"};
  return code.ends_with(".refused") || std::ranges::contains(kRefusals, code);
}

std::optional<ExitCode> code_with_meaning(std::string_view code) {
  if (code.starts_with("answer.")) return ExitCode::answer_needed;
  if (code.ends_with(".unreachable")) return ExitCode::unreachable;
  if (is_refusal(code)) return ExitCode::refused;
  if (code == "deadline.exceeded") return ExitCode::deadline;
  if (code == "interrupted") return ExitCode::interrupted;
  return std::nullopt;
}

/// True for a mistake in the procedure itself: a retry fails again.
bool is_definition_error(std::string_view code) {
  constexpr std::array<std::string_view, 11> kErrors{
      "procedure.definition",   "procedure.outside",        "procedure.name",        "procedure.path_used",
      "procedure.step_in_step", "procedure.step_in_look",   "procedure.not_boolean", "procedure.not_data",
      "procedure.no_value",     "procedure.value_too_long", "journal.not_writable"};
  return std::ranges::contains(kErrors, code);
}

bool is_script_error(std::string_view code) {
  return is_definition_error(code) || code.starts_with("script.") || code.starts_with("usage.") ||
         code.starts_with("gate.") || code == "closed";
}

}  // namespace

int exit_code_of(const Error& error) {
  if (error.code() == "exit") {
    const auto* code = error.detail().field("exit_code");
    const auto* number = code == nullptr ? nullptr : code->get_if<std::int64_t>();
    return number == nullptr ? static_cast<int>(ExitCode::script_error) : static_cast<int>(*number & 0xff);
  }
  for (const auto* cause = &error; cause != nullptr; cause = cause->cause().get()) {
    if (const auto code = code_with_meaning(cause->code())) return static_cast<int>(*code);
  }
  // If all items of a fan-out failed with the same code, that code decides.
  const bool shared = error.code().starts_with("group.") && error.cause() != nullptr;
  const auto& code = shared ? error.cause()->code() : error.code();
  return static_cast<int>(is_script_error(code) ? ExitCode::script_error : ExitCode::step_failed);
}

}  // namespace opshost
