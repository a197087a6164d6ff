#include "host/cli/history/run_words.hpp"

#include <cstdlib>
#include <filesystem>

#include "host/runtime/base/command.hpp"

namespace opshost::cli {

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

std::string rollback_command(const journal::RunFolder& folder, const journal::History& history) {
  const auto next = next_command(folder, history);
  if (next.empty() || history.state() == "done" || history.rolled_back() || history.rolling_back()) return {};
  for (const auto& record : journal::read_records(folder)) {
    if (record.kind != "step" || !record.flag("undo")) continue;
    const auto step = history.steps().find(record.text("path"));
    if (step != history.steps().end() && history.changed(step->second)) return next + " --rollback";
  }
  return {};
}

}  // namespace opshost::cli
