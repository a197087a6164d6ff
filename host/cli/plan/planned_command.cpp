#include "host/cli/plan/planned_command.hpp"

#include <algorithm>
#include <filesystem>

#include "host/cli/natives/front_end.hpp"
#include "host/cli/plan/resume_plan.hpp"
#include "host/runtime/declare/sudo_choice.hpp"
#include "host/runtime/journal/records.hpp"
#include "host/runtime/journal/run_start.hpp"
#include "host/runtime/plan/checkouts.hpp"
#include "host/runtime/plan/saved_plan.hpp"

namespace opshost::cli {

namespace {

Value command_of(const Value& document) {
  const auto* command = document.field("command");
  return command == nullptr ? Value() : journal::from_journal_form(*command);
}

/// The directory of the plan's checkout.
std::string root_of(const Value& document) { return text_field(command_of(document), "root"); }

/// "/ops" for a plan that was made in that directory of its checkout.
std::string folder_below_root(const Value& document) {
  const auto folder = journal::bytes_field(document, "folder");
  const auto root = root_of(document);
  return folder.starts_with(root + "/") ? folder.substr(root.size()) : std::string();
}

/// The name of the script and its path parameters start in this checkout. Other parameters are plain text.
std::vector<std::string> words_here(const Value& command) {
  auto words = text_list_field(command, "words");
  const auto paths = text_list_field(command, "paths");
  const auto is_path = [&paths](const std::string& flag) { return std::ranges::contains(paths, flag); };
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (i == 0 || is_path(words[i - 1]) || is_path(words[i].substr(0, words[i].find('='))))
      words[i] = gate::checkouts::here(words[i]);
  }
  return words;
}

ValueList files_of(const Value& document) {
  const auto* files = document.field("files") == nullptr ? nullptr : document.field("files")->get_if<ValueList>();
  return files == nullptr ? ValueList() : *files;
}

std::string other_libraries(const Value& document) {
  std::string lines;
  for (const auto& library : journal::changed_libraries(files_of(document)))
    lines += "\n  " + library + " has changed since the plan";
  return lines;
}

}  // namespace

std::string other_files(const Value& document) {
  auto lines = other_libraries(document);
  for (const auto& file : files_of(document)) {
    const auto name = gate::checkouts::here(journal::bytes_field(file, "name"));
    if (text_field(file, "origin") == "built in" || journal::is_unchanged(name, text_field(file, "sha256"))) continue;
    std::error_code ignored;
    lines += "\n  " + name + (std::filesystem::exists(name, ignored) ? " has changed since the plan" : " is missing");
  }
  return lines;
}

std::shared_ptr<gate::SignedPlan> read_plan_of(const RunOptions& options) {
  if (options.whole_plan) return options.whole_plan;
  try {
    return gate::SignedPlan::read(options.as_planned.value_or(""));
  } catch (const Error& error) {
    throw Error(error.code(), "--as-planned: " + error.message());
  }
}

void refuse_old_format(const gate::SignedPlan& plan, const std::string& advice) {
  const auto& version = *plan.document().field("version");
  if (const auto* number = version.get_if<std::int64_t>(); number != nullptr && *number >= gate::kOldestPlanToRun)
    return;
  throw Error("gate.not_planned", "the plan " + plan.name() + " has the format " + describe(version) +
                                      ", which this opshost can show, but not run.\nNothing was sent. " + advice);
}

std::shared_ptr<gate::SignedPlan> read_plan_of_new_run(const RunOptions& options) {
  auto plan = read_plan_of(options);
  refuse_plan_of_resume(*plan, options);
  const std::string advice = "Run it with the opshost that saved it, or save a new plan";
  refuse_old_format(*plan, advice);
  if (const auto lines = other_libraries(plan->document()); !lines.empty()) {
    throw Error("gate.not_planned", "the plan " + plan->name() + " was made with another opshost:" + lines +
                                        "\nNothing was sent. " + advice);
  }
  return plan;
}

bool move_plan_to(const gate::SignedPlan& plan, const std::string& folder) {
  const auto below = folder_below_root(plan.document());
  if (!folder.ends_with(below)) return false;
  gate::checkouts::add_move(root_of(plan.document()), folder.substr(0, folder.size() - below.size()));
  return true;
}

std::vector<std::string> take_planned_command(SessionOptions& session, RunOptions& options) {
  const auto saved = read_plan_of_new_run(options);
  const auto command = command_of(saved->document());
  const auto withheld = text_list_field(command, "withheld");
  if (text_list_field(command, "words").empty() || !withheld.empty()) {
    const auto lacks = withheld.empty() ? "its command line" : withheld.front() + ", which may be a secret";
    throw Error("usage.option", "the plan " + saved->name() + " does not store " + lacks +
                                    "; give the procedure and all its parameters: opshost run --as-planned FILE "
                                    "PROCEDURE ...");
  }
  if (!move_plan_to(*saved, std::filesystem::current_path().string())) {
    throw Error("usage.option", "the plan " + saved->name() + " was made in the directory " +
                                    folder_below_root(saved->document()).substr(1) +
                                    " of its project; change to that directory");
  }
  options.whole_plan = saved;
  options.plan_checksum = saved->sha256();
  if (const auto lines = other_files(options.whole_plan->document()); !lines.empty()) {
    throw Error("gate.not_planned", "the plan " + saved->name() + " was made with other files:" + lines +
                                        "\nNothing was sent. Run it in a checkout of the planned commit, or save a new "
                                        "plan");
  }
  const auto take = [&command](const char* name, std::optional<std::string>& option) {
    if (const auto text = text_field(command, name); !option && !text.empty()) option = gate::checkouts::here(text);
  };
  take("inventory", session.inventory.file);
  take("limit", session.inventory.limit);
  take("project", session.project);
  take("sudo", chosen_sudo());
  for (const auto& folder : text_list_field(command, "scripts"))
    session.script_folders.push_back(gate::checkouts::here(folder));
  return words_here(command);
}

}  // namespace opshost::cli
