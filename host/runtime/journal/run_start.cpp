#include "host/runtime/journal/run_start.hpp"

#include <syslog.h>

#include <filesystem>
#include <random>
#include <set>

#include "host/runtime/base/build_info.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/journal/identity.hpp"
#include "host/runtime/journal/incident.hpp"
#include "host/runtime/journal/run_state.hpp"
#include "host/runtime/journal/store/reserve.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/lua/source/embedded.hpp"

namespace opshost::journal {

namespace {

void to_syslog(const std::string& text) {
  ::openlog("opshost", LOG_PID, LOG_USER);
  ::syslog(LOG_NOTICE, "%s", redact(text).c_str());
  ::closelog();
}

void write(RunJournal& run, std::string kind, ValueMap fields) {
  run.append(std::move(kind), std::move(fields), Room::none, [](const std::optional<Error>&) {});
  if (auto failure = run.flush()) throw Error(std::move(*failure));
  if (auto failure = run.copy_failure()) throw Error(std::move(*failure));
}

ValueMap with_session(RunJournal& run, ValueMap fields, const std::vector<FileHash>& files) {
  if (!run.copy_target().empty()) fields.emplace_back("copy", run.copy_target());
  fields.emplace_back("format", kFormat);
  fields.emplace_back("version", std::string(build_info().version));
  fields.emplace_back("who", identity());
  ValueList loaded;
  for (const auto& file : files) loaded.push_back(file_fields(file));
  // The rollback of such a run loads no script, and the opshost that finishes it has to notice an edit.
  fields.emplace_back("files", field_in(fields, "without_script") != nullptr ? run.history().files() : loaded);
  return fields;
}

/// A run's id is the time of its start, which a run in another state directory can share.
std::string new_nonce() { return sha256_hex(std::to_string(std::random_device()())).substr(0, 8); }

void give_back_space(RunJournal& run) {
  const auto& history = run.history();
  if (history.start() == nullptr || (history.unfinished() && !history.start()->flag("script"))) return;
  release_reserve(run.folder());
  // An empty folder takes as much space as a small journal. The sender of a copy lists it.
  if (history.state() == "done" && is_status_run(*history.start(), history) && run.copy_target().empty())
    (void)::rmdir((run.folder().path + "/values").c_str());
}

}  // namespace

Value file_fields(const FileHash& file) {
  return ValueMap{
      {"name", bytes_form(file.name)}, {"sha256", file.sha256}, {"origin", file.built_in ? "built in" : "disk"}};
}

void write_start(RunJournal& run, ValueMap fields, const std::vector<FileHash>& files) {
  const auto procedure = bytes_field(fields, "procedure");
  // Record the current folder: a resume may start elsewhere, and relative paths refer to this folder. A deleted folder
  // has no name.
  std::error_code deleted;
  const auto folder = std::filesystem::current_path(deleted).string();
  if (!deleted) fields.emplace_back("cwd", to_journal_form(folder));
  fields.emplace_back("nonce", new_nonce());
  write(run, "start", with_session(run, std::move(fields), files));
  record_in_incident("run", {{"id", run.folder().id}});
  to_syslog("run " + run.folder().id + " of " + procedure + " begins, by " + identity_text(identity()));
}

void write_session(RunJournal& run, ValueMap fields, const std::vector<FileHash>& files) {
  const auto mode = bytes_field(fields, "mode");
  write(run, "session", with_session(run, std::move(fields), files));
  update_index(run.folder());
  record_in_incident("run", {{"id", run.folder().id}});
  to_syslog("run " + run.folder().id + " is continued (" + mode + "), by " + identity_text(identity()));
}

void write_result(RunJournal& run, ValueMap fields) {
  const auto state = bytes_field(fields, "state");
  fields.emplace_back("syncs", run.syncs());
  run.append("result", std::move(fields), Room::reserved, [](const std::optional<Error>&) {});
  const auto failure = run.flush();
  to_syslog("run " + run.folder().id + " ends: " + state);
  if (failure) throw Error(*failure);
  give_back_space(run);
  update_index(run.folder());
}

bool is_unchanged(const std::string& path, const std::string& sha256) { return sha256_of_file(path) == sha256; }

std::vector<std::string> changed_libraries(const ValueList& files) {
  std::set<std::string> libraries;
  for (const auto& file : files) {
    const auto name = bytes_field(file, "name");
    if (text_field(file, "origin") != "built in") continue;
    if (sha256_hex(embedded_file(name).text) == text_field(file, "sha256")) continue;
    const auto below_scripts = name.substr(name.find('/') + 1);
    libraries.insert("the built-in library " + printable(below_scripts.substr(0, below_scripts.find('/'))));
  }
  return {libraries.begin(), libraries.end()};
}

std::vector<std::string> edited_files(const History& history) {
  auto edited = changed_libraries(history.files());
  for (const auto& file : history.files()) {
    const auto name = bytes_field(file, "name");
    const bool on_disk = text_field(file, "origin") == "disk" && name.starts_with('/');
    if (on_disk && !is_unchanged(name, text_field(file, "sha256"))) edited.push_back(name);
  }
  return edited;
}

}  // namespace opshost::journal
