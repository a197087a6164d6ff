#include "host/cli/history/run_words.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <filesystem>

#include "host/runtime/base/command.hpp"
#include "host/runtime/base/time.hpp"
#include "host/runtime/base/timestamp.hpp"

namespace opshost::cli {

std::int64_t millis_of(const std::string& time) { return std::llround(parse_timestamp(time).value_or(0) * 1000); }

std::string took(const std::string& from, const std::string& until) {
  if (from.empty() || until.empty()) return {};
  return humanize_duration(std::chrono::milliseconds(std::max<std::int64_t>(0, millis_of(until) - millis_of(from))));
}

std::string took(const journal::Step& step) {
  return took(step.began_at, step.ended_at) + (step.spans_resume ? " including the wait for a resume" : "");
}

std::string kept_text(const journal::RunFolder& folder, const Value& field) {
  try {
    return describe(journal::whole_value(folder.path, field));
  } catch (const Error& error) {
    return "(" + error.message() + ")";
  }
}

std::string error_text(const Value& error) {
  const auto plain = journal::from_journal_form(error);
  return text_field(plain, "message") + " [" + text_field(plain, "code") + "]";
}

bool is_script(const journal::History& history) {
  return history.start() != nullptr && history.start()->flag("script");
}

bool is_typed(const journal::Record& record) {
  return record.kind == "shell" || (record.kind == "intent" && record.text("step").empty());
}

const std::string& program_for_runs() {
  static const std::string program = [] {
    const char* state = std::getenv("OPSHOST_STATE");
    if (state == nullptr || *state == '\0' || *state == '/') return std::string("opshost");
    const std::string absolute = std::filesystem::absolute(state);
    ::setenv("OPSHOST_STATE", absolute.c_str(), 1);
    return "OPSHOST_STATE=" + shell_word(absolute) + " opshost";
  }();
  return program;
}

std::string next_command(const journal::RunFolder& folder, const journal::History& history) {
  if (!history.unfinished() || is_script(history)) return {};
  const auto state = history.state();
  const bool only_owes = state == "done" || state == "rolled_back";
  return program_for_runs() + (only_owes ? " cleanup " : " resume ") + folder.id;
}

}  // namespace opshost::cli
