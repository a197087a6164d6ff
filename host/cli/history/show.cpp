// opshost show RUN: shows a run step by step.
#include <algorithm>

#include "host/cli/commands.hpp"
#include "host/cli/history/run_words.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/journal/change_text.hpp"
#include "host/runtime/journal/copy/receiver.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/identity.hpp"
#include "host/runtime/journal/store/run_store.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

using journal::History;
using journal::Step;

std::string step_text(const History& history, const Step& step, const std::string& name, const std::string& indent) {
  std::string text =
      indent + name + ": " + (step.reopened ? "reopened by a clean-up (was " + step.state + ")" : step.state);
  if (const auto time = took(step); !time.empty()) text += ", " + time;
  if (step.attempts > 1) text += ", " + std::to_string(step.attempts) + " attempts";
  if (step.seen) text += ", seen " + describe_seen(journal::from_journal_form(*step.seen), 600);
  if (!step.finished() && step.acted) text += ", run returned";
  if (!step.by.empty()) text += ", decided by " + printable(step.by);
  text += "\n";
  // The manifests of a fleet's Jobs would bury the changes of its hosts. --json has them.
  const bool is_about_pods = journal::is_fleet(history) && journal::is_coordinator_step(step.path);
  for (const auto id : is_about_pods ? std::vector<journal::ChangeId>() : step.changes)
    text += indent + "  " + change_text(*history.change(id)) + "\n";
  if (step.error) text += indent + "  " + printable(error_text(*step.error)) + "\n";
  return text;
}

/// Steps as a tree of their groups, in the order they began.
std::string steps_text(const History& history) {
  std::vector<const Step*> steps;
  for (const auto& [path, step] : history.steps()) steps.push_back(&step);
  std::sort(steps.begin(), steps.end(), [](const Step* one, const Step* other) { return one->begun < other->begun; });
  std::string text;
  std::string group;
  for (const auto* step : steps) {
    // The slashes of a file in a step's name, as in "web1/file /etc/motd", separate no groups.
    const auto slash = step->path.rfind('/', step->path.find(" /"));
    const auto in = slash == std::string::npos ? std::string() : step->path.substr(0, slash);
    if (in != group && !in.empty()) text += "  " + in + "\n";
    group = in;
    text += step_text(history, *step, slash == std::string::npos ? step->path : step->path.substr(slash + 1),
                      in.empty() ? "  " : "    ");
  }
  return text;
}

std::string head_text(const journal::RunFolder& folder, const History& history) {
  const auto& start = *history.start();
  std::string text = "run        " + folder.id + "\nprocedure  " + start.text("procedure") + "\n";
  if (const auto source = start.text("source"); !source.empty()) text += "source     " + source + "\n";
  if (const auto* params = start.field("params"); params != nullptr)
    text += "parameters " + kept_text(folder, *params) + "\n";
  if (const auto* who = start.field("who")) text += "by         " + journal::identity_text(*who) + "\n";
  if (journal::is_copy(folder, history)) {
    text += "journal    a copy of that on " + printable(history.machine()) + "\n";
  } else if (!history.journal_copy().empty()) {
    text += "journal    copied to " + printable(history.journal_copy()) + "\n";
  }
  if (const auto* fleet = start.field("fleet")) text += "fleet      " + kept_text(folder, *fleet) + "\n";
  text += "began      " + start.time + "\nstate      " + journal::state_text(folder, history) + ", " +
          took(start.time, history.last_time()) + "\n";
  if (const auto* result = history.result(); result != nullptr && result->field("value") != nullptr)
    text += "result     " + kept_text(folder, *result->field("value")) + "\n";
  if (const auto* result = history.result(); result != nullptr && result->field("error") != nullptr)
    text += "error      " + printable(error_text(*result->field("error"))) + "\n";
  if (const auto* abandoned = history.abandoned()) text += "abandoned  " + abandoned->text("reason") + "\n";
  return text;
}

std::string rest_text(const History& history) {
  std::string text;
  for (const auto& [path, answer] : history.answers())
    text += "  " + path + ": " + describe(answer.value) + " (" + answer.kind + ", by " + answer.by + ")\n";
  if (!text.empty()) text = "answers\n" + text;
  std::string owed;
  for (const auto* cleanup : history.owed()) {
    owed += "  " + cleanup->path;
    if (cleanup->error) owed += ": " + printable(error_text(*cleanup->error));
    owed += "\n";
  }
  if (!owed.empty()) text += "owed clean-ups\n" + owed;
  return text;
}

/// For a plain script: the number of changes, and the last ones.
std::string script_text(const History& history) {
  constexpr std::size_t kLast = 10;
  const auto& changes = history.changes();
  if (!is_script(history) || changes.empty()) return {};
  std::string text = "changes    " + std::to_string(changes.size());
  if (changes.size() > kLast) text += ", of which the last " + std::to_string(kLast);
  text += "\n";
  const auto skipped = changes.size() - std::min(kLast, changes.size());
  for (auto change = std::next(changes.begin(), static_cast<std::ptrdiff_t>(skipped)); change != changes.end();
       ++change)
    text += "  " + change_text(change->second) + "\n";
  return text;
}

/// Changes that a person made at the prompt of a failed step, and lines for the shell.
std::string typed_text(const journal::RunFolder& folder, const History& history) {
  if (is_script(history)) return {};
  std::string text;
  for (const auto& record : journal::read_records(folder)) {
    // A run that goes on may have more records than `history` has read.
    if (!is_typed(record) || record.number > history.last_number()) continue;
    const bool is_shell = record.kind == "shell";
    text += "  " + (is_shell ? "!" + printable(record.text("line")) : change_text(*history.change(record.count("id"))));
    text += "\n";
  }
  return text.empty() ? text : "changed at the prompt\n" + text;
}

std::string next_text(const journal::RunFolder& folder, const History& history) {
  const auto command = next_command(folder, history);
  const bool is_live = history.result() == nullptr && !history.rolled_back() &&
                       !journal::state_text(folder, history).starts_with("killed");
  if (command.empty() || is_live) return {};
  return (command.starts_with(program_for_runs() + " cleanup") ? "run the owed clean-ups: " : "go on with: ") +
         command + "\n";
}

Value document_of(const journal::Record& record) {
  ValueMap members{{"n", record.number}, {"t", record.time}, {"k", record.kind}};
  members.insert(members.end(), record.fields.begin(), record.fields.end());
  return members;
}

int show(const std::string& name, bool json) {
  const auto folder = journal::find_run(name);
  auto read = journal::read_run(folder);
  if (journal::is_fleet(read.history)) read.history = journal::history_with_shards(folder);
  const auto& history = read.history;
  if (json) {
    ValueList records;
    for (const auto& record : journal::records_with_shards(folder)) records.push_back(document_of(record));
    standard_output().write(json_text(ValueMap{{"run", folder.id},
                                               {"state", journal::state_text(folder, history)},
                                               {"unfinished", history.unfinished()},
                                               {"torn", read.torn},
                                               {"records", std::move(records)}}) +
                            "\n");
    return 0;
  }
  if (history.start() == nullptr) {
    standard_output().write("The run " + folder.id + " was cut off before it began.\n");
    return 0;
  }
  const auto steps = steps_text(history);
  standard_output().write(head_text(folder, history) + (steps.empty() ? "" : "steps\n" + steps) + script_text(history) +
                          typed_text(folder, history) + rest_text(history) + next_text(folder, history));
  return 0;
}

}  // namespace

Command show_command(const Modules&) {
  auto json = std::make_shared<bool>(false);
  return {.name = "show",
          .summary = "show a run: steps, changes, answers, owed clean-ups",
          .arguments = "RUN",
          .required_arguments = 1,
          .options = {{.name = "--json",
                       .value_name = "",
                       .doc = "every record, as JSON",
                       .set = [json](const std::string&) { *json = true; }}},
          .run = [json](const std::vector<std::string>& arguments) { return show(arguments.front(), *json); }};
}

}  // namespace opshost::cli
