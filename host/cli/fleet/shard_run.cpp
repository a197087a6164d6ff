#include "host/cli/fleet/shard_run.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "host/cli/project.hpp"
#include "host/cli/run/procedure_run.hpp"
#include "host/runtime/base/os/account.hpp"
#include "host/runtime/base/os/replace_file.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/declare/sudo_choice.hpp"
#include "host/runtime/journal/copy/sender.hpp"
#include "host/runtime/journal/fleet/pod_folder.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/run_start.hpp"

namespace opshost::cli {

namespace {

void place_folder(const std::string& path) {
  std::error_code failed;
  std::filesystem::create_directories(path, failed);
  if (failed) throw Error("fleet.pod", "cannot make the folder " + path + " in the pod: " + failed.message());
  // Everybody may write to a volume, and opshost refuses scripts in such a folder. If this fails, that error says so.
  (void)::chmod(path.c_str(), 0700);
}

void place_file(const std::string& path, std::string_view text) {
  place_folder(std::filesystem::path(path).parent_path().string());
  if (const int failure = replace_file(path, text); failure != 0)
    throw Error("fleet.pod", "cannot write " + path + " in the pod: " + errno_text(failure));
}

bool is_set(const Value& record, std::string_view name) {
  const auto* field = record.field(name);
  return field != nullptr && *field == Value(true);
}

std::vector<std::string> texts_of(const Value& record, std::string_view name) {
  std::vector<std::string> texts;
  const auto* field = record.field(name);
  const auto* list = field == nullptr ? nullptr : field->get_if<ValueList>();
  for (const auto& entry : list == nullptr ? ValueList() : *list) {
    if (const auto* text = entry.get_if<std::string>()) texts.push_back(*text);
  }
  return texts;
}

std::optional<std::string> text_if_given(const Value& record, std::string_view name) {
  return record.field(name) == nullptr ? std::nullopt : std::optional(text_field(record, name));
}

/// The coordinator has asked about the files that it loads itself. The procedure may load more while it runs.
void check_edits_are_agreed(const std::vector<std::string>& edited, const Value& assignment) {
  const auto agreed = texts_of(assignment, "edited");
  for (const auto& file : edited) {
    if (is_set(assignment, "any_edit") || std::ranges::contains(agreed, file)) continue;
    throw Error("procedure.edited",
                file + " was edited since the run began; check the differences, then resume with --edited");
  }
}

SessionOptions session_of(const Value& assignment) {
  SessionOptions session;
  session.script_folders = texts_of(assignment, "script_folders");
  session.vm.memory = parse_size(text_field(assignment, "memory") + "B").value_or(session.vm.memory);
  session.vm.jit = is_set(assignment, "jit");
  session.vm.unsafe_lua = is_set(assignment, "unsafe_lua");
  session.inventory = {.file = text_if_given(assignment, "inventory"), .limit = text_if_given(assignment, "limit")};
  session.project = kNoProject;
  session.is_shard = true;
  return session;
}

}  // namespace

ShardSupplies::ShardSupplies() { std::filesystem::remove_all(journal::kPodState); }

bool ShardSupplies::take(const journal::Message& message) {
  const auto name = message.text.substr(0, message.text.find('\0'));
  const auto rest = std::string_view(message.text).substr(std::min(name.size() + 1, message.text.size()));
  if (message.word == "file") place_file(name, rest);
  if (message.word == "variable") ::setenv(name.c_str(), std::string(rest).c_str(), 1);
  if (message.word == "secret") secrets_.emplace_back(name, std::string(rest));
  if (message.word == "value" || message.word == "records") journal_.push_back(message);
  if (message.word == "begin") begin(message.text);
  return message.word != "begin";
}

void ShardSupplies::begin(const std::string& json) {
  const auto parsed = parse_json(json);
  if (!parsed) throw Error("fleet.protocol", "the assignment of the shard is not JSON");
  assignment_ = journal::from_journal_form(*parsed);
  const auto folder = std::string(journal::kPodState) + "/runs/" + text_field(assignment_, "id");
  place_folder(folder + "/values");
  for (const auto& part : journal_)
    place_file(folder + "/" + (part.name.empty() ? "journal.jsonl" : part.name), part.text);
  journal_.clear();
  const auto cwd = text_field(assignment_, "cwd");
  if (!std::filesystem::exists(cwd)) place_folder(cwd);
  std::filesystem::current_path(cwd);
  ::setenv("OPSHOST_STATE", journal::kPodState, 1);
  ::setenv("HOME", text_field(assignment_, "home").c_str(), 1);
  // Else a login that names no user would go out as the user of the pod.
  act_as({.name = text_field(assignment_, "user"), .home = text_field(assignment_, "home")});
}

int ShardSupplies::run(const Modules& modules, Descriptor to, Descriptor from) {
  const auto session = session_of(assignment_);
  chosen_sudo() = text_if_given(assignment_, "sudo");
  const auto runtime = open_session(session, modules);
  const auto run =
      journal::RunJournal::reopen(runtime->scheduler().io(), journal::find_run(text_field(assignment_, "id")));
  const auto edited = journal::edited_files(run->history());
  check_edits_are_agreed(edited, assignment_);
  const auto script = find_named_script(text_field(assignment_, "script"), *runtime);
  ProcedureSlot procedure;
  // The coordinator has run the code outside of `run` already, and each shard would repeat a change there.
  runtime->gate().observe_only = true;
  const auto loaded = runtime->run_text(script.text, script.chunk_name, {}, procedure.keeper());
  if (!loaded.returned) return report(loaded, session, *runtime);
  runtime->gate().observe_only = false;
  run->keep_copy(std::make_unique<journal::CopySender>(
      std::make_unique<journal::CopyLink>("the coordinator", std::move(to), std::move(from)), run->folder()));
  runtime->gate().journal = run;
  runtime->vm().context().run = run.get();
  auto request = *assignment_.field("request")->get_if<ValueMap>();
  request.emplace_back("secrets", std::move(secrets_));
  if (!edited.empty()) request.emplace_back("edited", ValueList(edited.begin(), edited.end()));
  return run_procedure(*runtime, procedure, std::move(request), {}, session);
}

}  // namespace opshost::cli
