#include "host/cli/run/recorded_setup.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <sstream>
#include <utility>

#include "host/cli/project.hpp"
#include "host/cli/run/procedure_run.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/declare/resumed_inventory.hpp"
#include "host/runtime/declare/sudo_choice.hpp"
#include "host/runtime/journal/run_start.hpp"
#include "host/runtime/journal/store/passed_batches.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/source/manifests.hpp"

namespace opshost::cli {

namespace {

using Paths = std::vector<std::string>;

void add_once(Paths& paths, std::string path) {
  if (!std::ranges::contains(paths, path)) paths.push_back(std::move(path));
}

ValueList list_in(const Value* value) {
  const auto* list = value == nullptr ? nullptr : value->get_if<ValueList>();
  return list == nullptr ? ValueList() : *list;
}

/// The folder in which this file was found, if it replaces a built-in one or is the site's `site.lua`; else empty.
std::string folder_of_override(const std::string& file) {
  for (const auto& script : lua::built_in_scripts()) {
    const auto path = "/" + std::string(script.path);
    if (file.ends_with(path)) return file.substr(0, file.size() - path.size());
  }
  return file.ends_with("/site.lua") ? std::filesystem::path(file).parent_path().string() : std::string();
}

/// "ark.site" for "FOLDER/ark/site.lua"; empty for a file outside of the folder.
std::string module_in(const std::string& folder, const std::string& file) {
  if (!file.starts_with(folder + "/") || !file.ends_with(".lua")) return {};
  auto name = file.substr(folder.size() + 1, file.size() - folder.size() - 5);
  if (name.ends_with("/init")) name.resize(name.size() - 5);
  std::ranges::replace(name, '/', '.');
  return name;
}

/// True if one of the folders has the file's content under the last parts of its path, as on a standby machine.
bool has_moved(const std::string& file, const std::string& sha256, const Paths& folders) {
  for (auto slash = file.find('/'); slash != std::string::npos; slash = file.find('/', slash + 1)) {
    for (const auto& folder : folders) {
      if (journal::is_unchanged(folder + file.substr(slash), sha256)) return true;
    }
  }
  return false;
}

/// The sources of an inventory, which commas separate, as the journal has them.
std::string lasting_sources(const std::string& sources) {
  std::error_code ignored;
  const auto comma = sources.find(',');
  if (comma == std::string::npos || std::filesystem::exists(sources, ignored)) return lasting_script_name(sources);
  return lasting_script_name(sources.substr(0, comma)) + "," + lasting_sources(sources.substr(comma + 1));
}

std::string sources_in(const Checkout& checkout, const std::string& sources) {
  const auto comma = sources.find(",/");
  if (comma == std::string::npos) return checkout.here(sources);
  return checkout.here(sources.substr(0, comma)) + "," + sources_in(checkout, sources.substr(comma + 1));
}

/// The start of the run, or the last session that has corrected its hosts.
journal::Record record_with_hosts(journal::RunJournal& run) {
  auto latest = *run.history().start();
  if (latest.field("inventory") == nullptr) return latest;
  for (auto& record : journal::read_records_for_resume(run.folder())) {
    if (record.kind == "session" && record.field("hosts") != nullptr) latest = std::move(record);
  }
  return latest;
}

/// Another user would repeat or undo steps with other permissions, and would not find their backups.
void keep_sudo_of(const journal::Record& start, const journal::RunFolder& run) {
  const auto* setup = start.field("setup");
  const auto user = setup == nullptr ? std::string() : journal::bytes_field(*setup, "sudo");
  if (chosen_sudo().value_or(user) != user) {
    const std::string began = user.empty()     ? "without --sudo"
                              : user == "root" ? "with --sudo"
                                               : "with --sudo-user " + user;
    throw Error("usage.option",
                "the run " + run.id + " began " + began +
                    ", and all its steps run as the same user; omit --sudo and --sudo-user, or begin a new run");
  }
  if (!user.empty()) chosen_sudo() = user;
}

bool has_program(const std::string& source) {
  namespace fs = std::filesystem;
  std::error_code failed;
  const auto is_program = [&failed](const fs::path& path) {
    const auto any = fs::perms::owner_exec | fs::perms::group_exec | fs::perms::others_exec;
    return fs::is_regular_file(path, failed) && (fs::status(path, failed).permissions() & any) != fs::perms::none;
  };
  const fs::recursive_directory_iterator entries(source, failed);
  return is_program(source) || std::any_of(fs::begin(entries), fs::end(entries), is_program);
}

/// An inventory may be a program, so a fetched journal can name only plain files of the checkout, or the usual one.
std::string own_inventory(const std::string& recorded, const InventoryChoice& given, const Checkout& checkout) {
  if (given.file) return lasting_sources(*given.file);
  if (const auto usual = default_inventory(); usual && lasting_sources(*usual) == recorded) return recorded;
  std::istringstream sources(recorded);
  for (std::string source; std::getline(sources, source, ',');) {
    if (source.starts_with('/') && checkout.may_use(source) && !has_program(source)) continue;
    throw Error("procedure.refused",
                "the run began with the inventory " + printable(source) +
                    ", which is a program or not in this checkout; name your own with --inventory");
  }
  return recorded;
}

}  // namespace

SessionOptions with_recorded_setup(SessionOptions given, const journal::RunFolder& run, const Checkout& checkout) {
  Value setup;
  std::string password;
  Paths guessed;
  for (const auto& record : journal::read_records_for_resume(run)) {
    const bool begins_process = record.kind == "start" || record.kind == "session";
    if (const auto* field = record.field("setup"); begins_process && field != nullptr) {
      setup = journal::from_journal_form(*field);
      // Only a process with a project records it.
      if (setup.field("vault_password_file") != nullptr) password = text_field(setup, "vault_password_file");
    }
    if (record.kind == "start") keep_sudo_of(record, run);
    if (record.kind == "start" && record.flag("unsafe_lua") && !checkout.bound) given.vm.unsafe_lua = true;
    for (const auto& file : record.kind == "file" ? ValueList{record.fields} : list_in(record.field("files"))) {
      if (text_field(file, "origin") == "disk")
        add_once(guessed, folder_of_override(journal::bytes_field(file, "name")));
    }
  }
  // Absolute, because the process changes to the folder in which the run began.
  Paths folders;
  for (const auto& folder : given.script_folders) add_once(folders, absolute_path(folder));
  for (const auto& folder :
       setup.is_null() ? ValueList(guessed.begin(), guessed.end()) : list_in(setup.field("script_folders"))) {
    const auto* path = folder.get_if<std::string>();
    const auto here = path == nullptr || path->empty() ? "" : checkout.here(absolute_path(*path));
    if (!here.empty() && checkout.may_use(here)) add_once(folders, here);
  }
  given.script_folders = std::move(folders);
  // A fetched journal chooses no option of this machine, and the operator's own project applies.
  if (!given.project) given.project = checkout.project;
  if (checkout.bound) return given;
  // What the run needs of its own project is recorded, so the project around the operator does not apply.
  if (!given.project) given.project = kNoProject;
  if (!password.empty()) ::setenv("ANSIBLE_VAULT_PASSWORD_FILE", checkout.here(password).c_str(), 0);
  given.vm.jit = given.vm.jit || setup.field("jit") != nullptr;
  given.vm.unsafe_lua = given.vm.unsafe_lua || setup.field("unsafe_lua") != nullptr;
  const auto memory = parse_size(text_field(setup, "memory") + "B");
  if (memory && !given.has_memory) given.vm.memory = *memory;
  return given;
}

namespace {

/// The files that the run had before its last refused processes; empty: the last process was not refused.
ValueList files_before_refusals(const journal::RunFolder& run) {
  ValueList in_force;
  ValueList of_process;
  bool is_refused = false;
  for (const auto& record : journal::read_records_for_resume(run)) {
    if (record.kind == "start" || record.kind == "session") {
      if (!std::exchange(is_refused, false)) in_force = of_process;
      of_process = list_in(record.field("files"));
    }
    if (record.kind == "file") of_process.emplace_back(record.fields);
    if (record.kind == "result") is_refused = record.flag("unchanged");
  }
  return is_refused ? in_force : ValueList();
}

FileDifferences compare_with(const ValueList& files, const journal::History& history, Paths folders,
                             const Checkout& checkout) {
  const std::filesystem::path script = checkout.here(history.start()->text("script"));
  if (script.is_absolute() && checkout.may_use(script))
    folders.insert(folders.begin(), lua::script_root(script.parent_path().string()));
  std::ranges::transform(folders, folders.begin(), absolute_path);
  FileDifferences differences;
  differences.libraries = journal::changed_libraries(files);
  std::set<std::string> contents;
  std::set<std::string> modules;
  for (const auto& file : files) {
    const auto name = checkout.here(journal::bytes_field(file, "name"));
    const auto sha256 = text_field(file, "sha256");
    contents.insert(sha256);
    modules.insert(module_in("scripts", name));
    if (text_field(file, "origin") != "disk" || !name.starts_with('/')) continue;
    modules.insert(module_in(folder_of_override(name), name));
    for (const auto& folder : folders) modules.insert(module_in(folder, name));
    std::error_code ignored;
    if (!checkout.may_use(name) || !std::filesystem::exists(name, ignored)) {
      if (!has_moved(checkout.bound ? absolute_path(name) : name, sha256, folders)) differences.missing.push_back(name);
    } else if (!journal::is_unchanged(name, sha256)) {
      differences.edited.push_back(name);
    }
  }
  modules.erase("");
  for (const auto& module : modules) {
    const auto found = lua::find_script(module, folders);
    if (found && !found->built_in && !contents.contains(sha256_hex(found->text)))
      add_once(differences.edited, absolute_path(found->chunk_name.substr(1)));
  }
  if (!modules.contains("site")) {
    const auto site = lua::find_script("site", folders);
    if (site) differences.edited.push_back(absolute_path(site->chunk_name.substr(1)) + " (added)");
  }
  return differences;
}

}  // namespace

FileDifferences compare_files(journal::RunJournal& run, const std::vector<std::string>& folders,
                              const Checkout& checkout) {
  const auto is_empty = [](const FileDifferences& found) {
    return found.edited.empty() && found.missing.empty() && found.libraries.empty();
  };
  auto differences = compare_with(run.history().files(), run.history(), folders, checkout);
  if (is_empty(differences)) return differences;
  // A refused command has changed nothing, so the operator may have restored the files.
  const auto earlier = files_before_refusals(run.folder());
  return !earlier.empty() && is_empty(compare_with(earlier, run.history(), folders, checkout)) ? FileDifferences()
                                                                                               : differences;
}

ValueMap take_on_hosts(journal::RunJournal& run, const InventoryChoice& given, bool accepts_edits,
                       const Checkout& checkout) {
  const auto record = record_with_hosts(run);
  const auto text = [inventory = record.field("inventory")](std::string_view name) -> std::optional<std::string> {
    const auto* field = inventory == nullptr ? nullptr : inventory->field(name);
    const auto* value = field == nullptr ? nullptr : field->get_if<std::string>();
    return value == nullptr ? std::nullopt : std::optional(*value);
  };
  if (const auto* inventory = run.history().start()->field("inventory")) resumed_inventory() = *inventory;
  InventoryChoice recorded{.file = text("file"), .limit = text("limit")};
  if (recorded.file) recorded.file = sources_in(checkout, *recorded.file);
  const bool keeps_limit = !given.limit || given.limit == recorded.limit;
  const bool may_correct = recorded.file.has_value();
  const std::string advice = ". To take corrected connection details, resume with --edited --inventory FILE";
  const auto other_hosts = [&] {
    const auto limit = recorded.limit ? " --limit '" + *recorded.limit + "'" : "";
    return Error("procedure.refused", "the run " + run.folder().id + " began with " +
                                          (recorded.file ? "--inventory " + *recorded.file + limit : "no inventory") +
                                          " and keeps those hosts; omit --inventory and --limit, or begin a new run" +
                                          (may_correct ? advice : ""));
  };
  if (!keeps_limit && !recorded.limit) throw other_hosts();
  ValueMap request;
  // stdlib/internal/inputs/wider_limit.lua refuses a limit that is not wider.
  if (!keeps_limit) request.emplace_back("wider_limit", *given.limit);
  if (checkout.bound) {
    // stdlib/internal/team/fetched.lua takes the hosts from this inventory.
    if (recorded.file) recorded.file = own_inventory(*recorded.file, given, checkout);
    use_inventory(recorded);
    return request;
  }
  if (record.kind == "session") request.emplace_back("corrected_hosts", run.value_of(*record.field("hosts")));
  if (given.file && may_correct && accepts_edits) {
    use_inventory({.file = lasting_sources(*given.file), .limit = recorded.limit});
    request.emplace_back("corrects_hosts", true);
    return request;
  }
  if (given.file && (lasting_sources(*given.file) != recorded.file || (recorded.limit && !given.limit)))
    throw other_hosts();
  use_inventory(recorded);
  std::string changed;
  const auto compare = [&changed](const std::string& file, const std::string& sha256) {
    if (!sha256.empty() && !journal::is_unchanged(file, sha256)) changed += (changed.empty() ? "" : ",") + file;
  };
  if (recorded.file) compare(*recorded.file, text("sha256").value_or(""));
  if (const auto* inventory = record.field("inventory")) {
    for (const Value& file : list_in(inventory->field("project_files")))
      compare(checkout.here(text_field(file, "file")), text_field(file, "sha256"));
  }
  // A directory has no checksum.
  if (!changed.empty() || (recorded.file && !text("sha256"))) request.emplace_back("may_have_other_hosts", true);
  if (!changed.empty()) {
    log(Level::warn,
        "the inventory " + changed + " has changed since the run began; the run keeps its original hosts" + advice);
  }
  return request;
}

}  // namespace opshost::cli
