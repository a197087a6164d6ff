// What the coordinator of a fleet and its shards need of the host (stdlib/internal/fleet).
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "host/runtime/base/os/account.hpp"
#include "host/runtime/journal/fleet/pod_folder.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"
#include "host/runtime/lua/vm.hpp"
#include "host/runtime/natives/declared.hpp"

namespace opshost::lua {

namespace {

std::string from_root(const std::string& path) { return std::filesystem::absolute(path).lexically_normal().string(); }

bool may_name_module(std::string_view text) {
  return !text.empty() && text.size() < 200 && text.front() != '.' && !text.contains("..") &&
         std::ranges::all_of(
             text,
             [](unsigned char letter) {
               return std::isalnum(letter) != 0 || letter == '_' || letter == '-' || letter == '.' || letter >= 0x80;
             });
}

/// The Lua files of the site that the procedure may load. Its own folder may be a home folder, so of that only what a
/// string in one of these files names, and what hides a built-in script.
class SiteScripts {
 public:
  explicit SiteScripts(const Vm& vm) : folders_(vm.options().script_path) {
    for (const auto& listing : list_scripts(folders_)) wanted_.push_back(listing.name);
    wanted_.emplace_back("site");
    if (!vm.script_folder().empty()) folders_.insert(folders_.begin(), vm.script_folder());
    for (const auto& file : vm.loaded_files()) {
      if (!file.built_in) add(file.name, read_script_file(file.name).text);
    }
    std::set<std::string> asked;
    while (!wanted_.empty()) {
      const auto name = std::move(wanted_.back());
      wanted_.pop_back();
      const auto found = asked.insert(name).second ? find_script(name, folders_) : std::nullopt;
      if (found && !found->built_in) add(found->chunk_name.substr(1), found->text);
    }
  }

  [[nodiscard]] ValueList files() const { return {files_.begin(), files_.end()}; }

 private:
  void add(const std::string& path, const std::string& text) {
    if (!files_.insert(from_root(path)).second) return;
    SourceLexer lexer(text);
    for (auto token = lexer.next(); token.kind != Token::Kind::end && token.kind != Token::Kind::broken;
         token = lexer.next()) {
      if (token.kind == Token::Kind::string && may_name_module(token.text)) wanted_.emplace_back(token.text);
    }
  }

  std::vector<std::string> folders_;
  std::vector<std::string> wanted_;
  std::set<std::string> files_;
};

ValueList site_scripts(const RawValue& any) { return SiteScripts(Vm::of(any.state)).files(); }

Fields surroundings(const RawValue& any) {
  const auto& options = Vm::of(any.state).options();
  ValueList folders;
  for (const auto& folder : options.script_path) folders.emplace_back(from_root(folder));
  const auto account = own_account();
  return {{"cwd", std::filesystem::current_path().string()},
          {"user", account.name},
          {"home", account.home},
          {"script_folders", std::move(folders)},
          {"memory", std::to_string(options.memory.bytes)},
          {"jit", options.jit},
          {"unsafe_lua", options.unsafe_lua}};
}

std::optional<Fields> fleet_of_run(const Context* context) {
  if (context->run == nullptr || !journal::is_fleet(context->run->history())) return std::nullopt;
  const auto& start = *run_of(context).history().start();
  return Fields{{"id", run_of(context).folder().id},
                {"script", start.text("script")},
                {"options", run_of(context).value_of(*start.field("fleet"))}};
}

Fields shard_state(std::int64_t number, const Context* context) {
  const auto folder = journal::shard_folder(run_of(context).folder(), static_cast<std::uint64_t>(number));
  const auto history = journal::shard_history(folder);
  Fields state{{"id", folder.id},
               {"path", folder.path},
               {"state", history.start() == nullptr ? "not begun" : history.state()},
               {"records", history.last_number()},
               {"has_acted", history.has_acted()},
               {"owes", !history.owed().empty()},
               {"is_bound_to_rollback", history.is_bound_to_rollback()},
               {"pending", journal::pending_list(history.pending())}};
  const auto& result = history.last_process().result;
  if (!result) return state;
  state.emplace("result_at", result->number);
  // The error of a run that is done is what it has found.
  if (const auto* error = result->field("error");
      error != nullptr && (history.state() != "done" || result->flag("unchanged")))
    state.emplace("error", journal::from_journal_form(*error));
  return state;
}

/// From the first record that says so: that of a later clean-up has neither.
Fields shard_result(std::int64_t number, const std::string& state, const Context* context) {
  const auto folder = journal::shard_folder(run_of(context).folder(), static_cast<std::uint64_t>(number));
  Fields fields;
  for (const auto& record : journal::read_records(folder)) {
    if (record.kind != "result" || record.text("state") != state) continue;
    for (const char* name : {"value", "error", "is_masked"}) {
      if (const auto* field = record.field(name)) fields.emplace(name, journal::whole_value(folder.path, *field));
    }
    break;
  }
  return fields;
}

bool shard_must_stop() { return ::access(journal::kPodStop, F_OK) == 0 || ::access(journal::kPodDeleted, F_OK) == 0; }

Fields fleet_terms() {
  return {{"folder", journal::kPodFolder},
          {"lease", static_cast<std::int64_t>(journal::kShardLease.count())},
          {"own_steps", std::string(journal::kCoordinatorStep)}};
}

}  // namespace

void declare_fleet_natives(Module& natives) {
  natives.observe("site_scripts", site_scripts, {{"any"}}, "The Lua files of the site that the procedure may load");
  natives.observe("surroundings", surroundings, {{"any"}}, "The user, the folders and the options of this process");
  natives.observe("fleet_of_run", fleet_of_run, {}, "{id, script, options} if the run is a fleet, else nil");
  natives.observe("shard_state", shard_state, {{"number"}}, "The state of a shard, from its journal");
  natives.observe("shard_result", shard_result, {{"number"}, {"state"}},
                  "{value, error, is_masked} of a shard that has ended so");
  natives.observe("shard_must_stop", shard_must_stop, {}, "In a pod: true if no further host may begin");
  natives.observe("fleet_terms", fleet_terms, {}, "The folder in a pod, the lease, the prefix of own steps");
}

}  // namespace opshost::lua
