#include "host/cli/history/run_words.hpp"

#include <algorithm>

#include "host/cli/natives/front_end.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/journal/notes.hpp"
#include "host/runtime/journal/run_state.hpp"

namespace opshost::cli {

Value folder_table(const journal::RunFolder& folder) { return ValueMap{{"id", folder.id}, {"path", folder.path}}; }

ValueList owed_paths(const journal::History& history) {
  return list_of(history.owed(), [](const auto* cleanup) { return cleanup->path; });
}

bool is_script(const journal::History& history) {
  return history.start() != nullptr && history.start()->flag("script");
}

bool is_typed(const journal::Record& record) {
  return record.kind == "shell" || (record.kind == "intent" && record.text("step").empty());
}

namespace {

ValueMap purpose(const char* lead, const std::string& text) { return {{"lead", lead}, {"text", text}}; }

ValueMap resume(const std::string& run, const char* action, ValueMap why, bool rolls_back,
                const journal::Skips& skips = {}) {
  ValueList options;
  if (rolls_back) options.emplace_back(ValueMap{{"name", "--rollback"}});
  for (const auto& host : skips.hosts) options.emplace_back(ValueMap{{"name", "--skip-host"}, {"value", host}});
  for (const auto& path : skips.steps) options.emplace_back(ValueMap{{"name", "--skip-step"}, {"value", path}});
  return {{"action", action}, {"purpose", std::move(why)}, {"verb", "resume"}, {"run", run}, {"options", options}};
}

ValueMap cleanup(const std::string& run, ValueMap why) {
  return {{"action", "cleanup"}, {"purpose", std::move(why)}, {"verb", "cleanup"}, {"run", run}};
}

std::string line_of(const Value& command) {
  auto line = program_for_runs() + " " + text_field(command, "verb") + " " + text_field(command, "run");
  const auto* options = command.field("options");
  for (const auto& option : options == nullptr ? ValueList() : *options->get_if<ValueList>()) {
    line += " " + text_field(option, "name");
    if (option.field("value") != nullptr) line += " " + shell_word(text_field(option, "value"));
  }
  return line;
}

bool has_open_block(const journal::History& history) {
  return std::ranges::any_of(history.owed(), [](const auto* cleanup) { return !block_of(*cleanup).empty(); });
}

bool has_undo(const journal::History& history) {
  const auto of_step = [&history](const auto& step) { return step.second.has_undo && history.changed(step.second); };
  // stdlib/internal/ctx/manual.lua writes this fact.
  const auto of_task = [&history](const std::string& path) {
    return journal::notes::find(history, journal::notes::kOrderedTask, path) != nullptr;
  };
  return std::ranges::any_of(history.steps(), of_step) || std::ranges::any_of(history.done_by_hand(), of_task) ||
         has_open_block(history);
}

/// Each command also repeats the skips of the last process, because a skip applies only to one process.
void add_skips(ValueList& commands, const std::string& run, const journal::LastProcess& process, bool can_roll_back) {
  constexpr std::size_t kMostOffered = 10;
  const auto& [hosts, steps] = process.skippable;
  if (!steps.empty() && can_roll_back) {
    auto skips = process.given;
    skips.steps.insert(steps.begin(), steps.end());
    auto command = resume(run, "skip", purpose("or", "roll back without this step"), true, skips);
    command.emplace_back("skips_step", true);
    commands.emplace_back(std::move(command));
  }
  if (hosts.empty() || hosts.size() > kMostOffered) return;
  auto skips = process.given;
  skips.hosts.insert(hosts.begin(), hosts.end());
  const auto add = [&, only = hosts.size() == 1 ? *hosts.begin() : ""](const std::string& text, bool rolls_back) {
    auto command =
        resume(run, "skip", purpose("or", text + (only.empty() ? "the failed hosts" : only)), rolls_back, skips);
    if (!only.empty()) command.emplace_back("skipped_host", only);
    commands.emplace_back(std::move(command));
  };
  if (!process.tried_rollback) add("continue without ", false);
  if (can_roll_back) add("roll back without ", true);
}

}  // namespace

std::string block_of(const journal::Cleanup& cleanup) {
  const bool is_leave = cleanup.group == cleanup.path && cleanup.path.ends_with(journal::kLeaveStep);
  return is_leave ? cleanup.path.substr(0, cleanup.path.size() - journal::kLeaveStep.size()) : std::string();
}

ValueList next_commands(const journal::RunFolder& folder, const journal::History& history) {
  using journal::Action;
  const auto& run = folder.id;
  const auto allows = [&](Action action) { return !journal::refusal_of(action, history, run); };
  const auto& process = history.last_process();
  const bool can_roll_back = allows(Action::rollback) && (has_undo(history) || process.tried_rollback);
  const bool can_resume = allows(Action::resume) && history.unfinished();
  ValueList commands;
  if (can_roll_back && process.tried_rollback && !history.rolling_back()) {
    commands.emplace_back(resume(run, "rollback", purpose("to", "try the rollback again"), true));
    if (can_resume) commands.emplace_back(resume(run, "resume", purpose("or", "go forward instead"), false));
  } else if (can_resume) {
    // The question may be about the skipped hosts.
    const auto skips = history.state() == "waiting for an answer" ? process.given : journal::Skips();
    const auto* text = history.rolling_back() ? "continue the rollback" : "continue";
    commands.emplace_back(resume(run, "resume", purpose("to", text), false, skips));
    const ValueMap instead{{"lead", "or"}, {"text", "roll back"}, {"connective", "with"}};
    if (can_roll_back && !history.rolling_back()) commands.emplace_back(resume(run, "rollback", instead, true));
  } else if (can_roll_back && journal::has_old_rules(history) && history.unfinished()) {
    commands.emplace_back(resume(run, "rollback", purpose("to", "roll back what its journal can undo"), true));
  }
  if (allows(Action::resume) || !commands.empty()) add_skips(commands, run, process, can_roll_back);
  if (allows(Action::resume) && allows(Action::cleanup) && has_open_block(history))
    commands.emplace_back(cleanup(run, purpose("or", "only end what is still in effect")));
  if (!allows(Action::resume) && allows(Action::cleanup))
    commands.emplace_back(cleanup(run, ValueMap{{"text", "run the pending clean-ups"}}));
  return commands;
}

ValueList command_list(const ValueList& commands) {
  return list_of(commands, [](const Value& command) {
    std::string text;
    for (const char* name : {"lead", "text", "connective"}) {
      const auto part = text_field(*command.field("purpose"), name);
      text += text.empty() || part.empty() ? part : " " + part;
    }
    return ValueMap{{"action", text_field(command, "action")}, {"purpose", text}, {"command", line_of(command)}};
  });
}

std::string next_command(const journal::RunFolder& folder, const journal::History& history) {
  const auto commands = next_commands(folder, history);
  return commands.empty() || text_field(commands.front(), "action") == "skip" ? "" : line_of(commands.front());
}

}  // namespace opshost::cli
