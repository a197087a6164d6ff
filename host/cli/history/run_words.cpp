#include "host/cli/history/run_words.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "host/runtime/base/command.hpp"
#include "host/runtime/journal/run_state.hpp"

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

namespace {

std::string skip_words(const journal::Skips& skips) {
  std::string words;
  for (const auto& host : skips.hosts) words += " --skip-host " + shell_word(host);
  for (const auto& path : skips.steps) words += " --skip-step " + shell_word(path);
  return words;
}

bool has_open_block(const journal::History& history) {
  return std::ranges::any_of(history.owed(), [](const auto* cleanup) { return !block_of(*cleanup).empty(); });
}

bool has_undo(const journal::History& history) {
  const auto of_step = [&history](const auto& step) { return step.second.has_undo && history.changed(step.second); };
  // stdlib/internal/procedure/questions/manual.lua writes this fact.
  const auto of_task = [&history](const std::string& path) {
    return history.recorded("fact", "manual task with an undo: " + path) != nullptr;
  };
  return std::ranges::any_of(history.steps(), of_step) || std::ranges::any_of(history.done_by_hand(), of_task) ||
         has_open_block(history);
}

/// Each command also repeats the skips of the last process, because a skip applies only to one process.
void add_skips(std::vector<NextCommand>& commands, const std::string& resume, const journal::LastProcess& process,
               bool can_roll_back) {
  constexpr std::size_t kMostOffered = 10;
  const auto& [hosts, steps] = process.skippable;
  if (!steps.empty() && can_roll_back) {
    auto skips = process.given;
    skips.steps.insert(steps.begin(), steps.end());
    commands.push_back({"skip", "or roll back without this step", resume + " --rollback" + skip_words(skips)});
  }
  if (hosts.empty() || hosts.size() > kMostOffered) return;
  auto skips = process.given;
  skips.hosts.insert(hosts.begin(), hosts.end());
  const auto names = hosts.size() == 1 ? *hosts.begin() : "the failed hosts";
  if (!process.tried_rollback) commands.push_back({"skip", "or continue without " + names, resume + skip_words(skips)});
  if (can_roll_back)
    commands.push_back({"skip", "or roll back without " + names, resume + " --rollback" + skip_words(skips)});
}

}  // namespace

std::string block_of(const journal::Cleanup& cleanup) {
  const bool is_leave = cleanup.group == cleanup.path && cleanup.path.ends_with(journal::kLeaveStep);
  return is_leave ? cleanup.path.substr(0, cleanup.path.size() - journal::kLeaveStep.size()) : std::string();
}

std::vector<NextCommand> next_commands(const journal::RunFolder& folder, const journal::History& history) {
  using journal::Action;
  const auto allows = [&](Action action) { return !journal::refusal_of(action, history, folder.id); };
  const auto& process = history.last_process();
  const auto resume = program_for_runs() + " resume " + folder.id;
  const bool can_roll_back = allows(Action::rollback) && (has_undo(history) || process.tried_rollback);
  const bool can_resume = allows(Action::resume) && history.unfinished();
  std::vector<NextCommand> commands;
  if (can_roll_back && process.tried_rollback && !history.rolling_back()) {
    commands.push_back({"rollback", "to try the rollback again", resume + " --rollback"});
    if (can_resume) commands.push_back({"resume", "or go forward instead", resume});
  } else if (can_resume) {
    // The question may be about the skipped hosts.
    const auto skips = history.state() == "waiting for an answer" ? skip_words(process.given) : "";
    commands.push_back({"resume", history.rolling_back() ? "to continue the rollback" : "to continue", resume + skips});
    if (can_roll_back && !history.rolling_back())
      commands.push_back({"rollback", "or roll back with", resume + " --rollback"});
  } else if (can_roll_back && journal::has_old_rules(history) && history.unfinished()) {
    commands.push_back({"rollback", "to roll back what its journal can undo", resume + " --rollback"});
  }
  if (allows(Action::resume) || !commands.empty()) add_skips(commands, resume, process, can_roll_back);
  if (allows(Action::resume) && allows(Action::cleanup) && has_open_block(history)) {
    commands.push_back(
        {"cleanup", "or only end what is still in effect", program_for_runs() + " cleanup " + folder.id});
  }
  if (!allows(Action::resume) && allows(Action::cleanup))
    commands.push_back({"cleanup", "run the pending clean-ups", program_for_runs() + " cleanup " + folder.id});
  return commands;
}

ValueList command_list(const std::vector<NextCommand>& commands) {
  ValueList list;
  for (const auto& [action, purpose, command] : commands)
    list.emplace_back(ValueMap{{"action", action}, {"purpose", purpose}, {"command", command}});
  return list;
}

std::string next_command(const journal::RunFolder& folder, const journal::History& history) {
  const auto commands = next_commands(folder, history);
  return commands.empty() || commands.front().action == "skip" ? std::string() : commands.front().command;
}

}  // namespace opshost::cli
