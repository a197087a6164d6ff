#include "bindings/ssh/hosts_command.hpp"

#include <cstdio>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <algorithm>
#include "bindings/ssh/auth/local_files.hpp"
#include "bindings/ssh/config/client_config.hpp"
#include "bindings/ssh/config/this_machine.hpp"
#include "bindings/ssh/transport/library.hpp"
#include "host/cli/run/run.hpp"
#include "host/cli/session.hpp"
#include "host/cli/stdout_damage.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/declare/convert.hpp"

namespace opshost::ssh {

namespace {

constexpr const char* kInterrupted = "interrupted";

// Missing arguments are passed as "".
constexpr const char* kScript = R"(
local ops, ssh = require "ops", require "ssh"
local function given(text) return text ~= "" and text or nil end
local inventory, selection, known_hosts, lines = ...
known_hosts = given(known_hosts)
local hosts, targets, is_selected = {}, {}, {}
if given(selection) then
  hosts = ops.inventory.hosts(selection)
  if not hosts[1] then error(("%q selects no host"):format(selection), 0) end
elseif given(inventory) or lines == "" then
  hosts = ops.try(ops.inventory.hosts, { "inventory.not_chosen" }) or {}
end
for i, host in ipairs(hosts) do
  targets[i], is_selected[host.name] = { host = host, known_hosts = known_hosts }, true
end
for host, port, user in lines:gmatch("([^\n]*)\n([^\n]*)\n([^\n]*)\n") do
  if not is_selected[host] or given(port) then
    targets[#targets + 1] = { host = host, port = tonumber(port), user = given(user), known_hosts = known_hosts }
  end
end
local results = ops.each(targets, { parallel = 50, on_error = "collect" }, function(target)
  return ssh.host_keys(target)
end)
local scans = {}
for i, result in ipairs(results) do
  scans[i] = result.ok and result.value or { failed = result.error.message }
  local host = targets[i].host
  scans[i].asked = type(host) == "table" and host.name or host
end
return scans
)";

struct ScanOptions {
  bool store = false;
  bool yes = false;
  std::optional<std::string> known_hosts;
  std::optional<std::string> file;
  std::optional<std::string> inventory;
  std::optional<std::string> limit;
  std::optional<std::string> project;
  ValueMap of_command;  ///< the options of `read` and `run`
};

/// Splits "user@db1:2222" into the three lines that the script expects.
void add_target(const std::string& text, std::string& lines) {
  const Error no_host("usage.argument", describe(Value(text)) + " is not a valid host: give NAME or NAME:PORT");
  std::vector<JumpHop> hops;
  try {
    hops = jump_hops(text);
  } catch (const Error&) {  // the message about the port is written for ssh_config
    throw Error(no_host);
  }
  if (hops.size() != 1) throw Error(no_host);
  const JumpHop& target = hops.front();
  ConnectOptions settings;
  settings.host = target.host;
  settings.port = target.port;
  settings.user = target.user;
  check_settings(settings);
  lines +=
      target.host + '\n' + (target.port ? std::to_string(*target.port) : "") + '\n' + target.user.value_or("") + '\n';
}

/// The text before "#", without surrounding blanks.
std::string without_comment(std::string_view line) {
  line = line.substr(0, line.find('#'));
  constexpr const char* kBlanks = " \t\r";
  const std::size_t begin = line.find_first_not_of(kBlanks);
  if (begin == std::string_view::npos) return {};
  return std::string(line.substr(begin, line.find_last_not_of(kBlanks) + 1 - begin));
}

void add_targets_of(const std::string& file, std::string& lines) {
  auto text = read_text(file);
  if (!text) throw Error("usage.argument", "--file " + file + " cannot be read: " + why_unread());
  const auto refuse = [&file](TextPlace place, const std::string& why) {
    return Error("usage.argument", "--file " + place_text(file, place) + ": " + why);
  };
  if (const auto problem = decode_text(*text, OtherBytes::keep)) throw refuse(problem->place, problem->text);
  std::istringstream listed(*text);
  TextPlace place;
  for (std::string line; std::getline(listed, line); ++place.line) {
    const std::string word = without_comment(line);
    if (word.empty()) continue;
    if (const std::size_t blank = find_false_blank(word); blank != std::string::npos) {
      throw refuse(place, false_blank_problem(word.substr(blank)));
    }
    add_target(word, lines);
  }
}

/// True for "@web,!web3" and "db*", which have the syntax of --limit.
bool is_selection(const std::string& word) {
  return word.find_first_of("@!&") == 0 || word.find_first_of("*?") != std::string::npos;
}

std::vector<std::string> script_words(const std::vector<std::string>& targets, const ScanOptions& options) {
  std::string lines;
  std::string selection;
  for (const std::string& target : targets) {
    if (is_selection(target)) {
      selection += (selection.empty() ? "" : ",") + target;
    } else {
      add_target(target, lines);
    }
  }
  if (options.file) add_targets_of(*options.file, lines);
  return {options.inventory.value_or(""), selection, options.known_hosts.value_or(""), lines};
}

/// `found`: for each host the result of ssh.host_keys, or the error.
Outcome run_scans(const std::vector<std::string>& targets, const ScanOptions& options, const cli::Modules& modules,
                  Value& found) {
  const auto words = script_words(targets, options);
  cli::SessionOptions session;
  session.project = options.project;
  session.inventory = {.file = options.inventory, .limit = options.limit};
  const auto runtime = cli::open_session(session, modules);
  const auto take = [&found](lua_State* state, int results) {
    if (results > 0) found = lua::value_from_lua(state, lua_gettop(state) - results + 1);
  };
  Outcome outcome = runtime->run_text(kScript, "=[opshost] hosts", words, take);
  if (outcome.error.code() == kInterrupted) cli::report(outcome, session, *runtime);
  return outcome;
}

std::vector<Value> items(const Value& scan, std::string_view name) {
  const Value* field = scan.field(name);
  const auto* list = field == nullptr ? nullptr : field->get_if<ValueList>();
  return list == nullptr ? std::vector<Value>() : *list;
}

/// Warns if no key could be compared, because known_hosts has only key types that we cannot request.
void tell_unchecked(const Value& scan) {
  std::string types;
  for (const Value& type : items(scan, "unchecked")) {
    if (const auto* text = type.get_if<std::string>()) types += (types.empty() ? "" : ", ") + *text;
  }
  if (types.empty()) return;
  std::string why = " cannot check";
  if (types == "ssh-rsa" && !has_rsa_sha2()) why += " (RSA keys only with SHA-1)";
  (void)std::fprintf(stderr,
                     "%s: known_hosts has its key of type %s only, which %s%s: the keys above were not verified"
                     "\n",
                     text_field(scan, "known_as").c_str(), types.c_str(), library_name().c_str(), why.c_str());
}

struct Totals {
  std::size_t fresh = 0;
  bool changed = false;
  bool failed = false;
};

/// An extra column with the name as given, if known_hosts has another name for the host.
std::string asked_name(const Value& scan) {
  const std::string asked = text_field(scan, "asked");
  return text_field(scan, "known_as").contains(asked) ? std::string() : "  " + asked;
}

void tell_key(const Value& scan, const Value& key, bool store, Totals& totals) {
  const std::string status = text_field(key, "status");
  const bool changed = status == "changed";
  (void)std::printf("%s  %s  %s  %s%s\n", text_field(scan, "known_as").c_str(), text_field(key, "type").c_str(),
                    text_field(key, "fingerprint").c_str(), changed ? "CHANGED" : status.c_str(),
                    asked_name(scan).c_str());
  totals.changed = totals.changed || changed;
  if (status != "new") return;
  ++totals.fresh;
  if (store) LocalFiles::add_known_host(text_field(scan, "known_hosts"), text_field(key, "line") + "\n");
}

void tell_host(const Value& scan, bool store, Totals& totals) {
  if (const std::string failed = text_field(scan, "failed"); !failed.empty()) {
    (void)std::fprintf(stderr, "%s\n", failed.c_str());
    totals.failed = true;
  }
  for (const Value& key : items(scan, "keys")) tell_key(scan, key, store, totals);
  // Keeps the order if stdout and stderr go to the same file.
  (void)std::fflush(stdout);
  tell_unchecked(scan);
}

/// Prints the results and returns the exit code.
int report(const ValueList& scans, bool store) {
  Totals totals;
  for (const Value& scan : scans) tell_host(scan, store, totals);
  if (totals.fresh > 0 && !store) {
    (void)std::fprintf(stderr,
                       "Compare the new ones with what the hosts' consoles show (ssh-keygen -lf "
                       "/etc/ssh/ssh_host_*_key.pub), then run it again with --store.\n");
  }
  if (totals.fresh > 0 && store) (void)std::fprintf(stderr, "Stored: %zu new.\n", totals.fresh);
  if (totals.changed) {
    (void)std::fprintf(stderr,
                       "CHANGED: known_hosts has other keys of that host. None of these is stored: ask its "
                       "administrator, and delete its old lines yourself if it was reinstalled.\n");
    return static_cast<int>(ExitCode::refused);
  }
  return totals.failed ? static_cast<int>(ExitCode::unreachable) : 0;
}

int scan(const std::vector<std::string>& targets, const ScanOptions& options, const cli::Modules& modules) {
  Value found;
  const Outcome outcome = run_scans(targets, options, modules, found);
  if (outcome.error.code() == kInterrupted) return outcome.exit_code;
  if (!outcome.returned) throw Error(outcome.error);
  const auto* scans = found.get_if<ValueList>();
  if (scans == nullptr || scans->empty()) {
    throw Error("usage.argument", "no host: opshost hosts scan HOST..., --inventory FILE or --file FILE");
  }
  return report(*scans, options.store);
}

void set_option(const cli::Command& command, const std::string& name, const std::string& value) {
  std::ranges::find(command.options, name, &cli::Option::name)->set(value);
}

/// `read` and `run` are the plain script shared.hosts, so their changes are journaled.
int run_on_hosts(std::vector<std::string> arguments, ScanOptions options, const cli::Modules& modules) {
  if (options.store || options.file) throw Error("usage.option", "--store and --file are options of hosts scan");
  if (arguments.size() < 3) throw Error("usage.argument", "hosts " + arguments.front() + " needs HOSTS -- COMMAND...");
  const auto run = cli::run_command(modules);
  if (options.inventory) set_option(run, "--inventory", *options.inventory);
  if (options.limit) set_option(run, "--limit", *options.limit);
  if (options.project) set_option(run, "--project", *options.project);
  if (options.yes) set_option(run, "--yes", "");
  if (options.known_hosts) options.of_command.emplace_back("known_hosts", *options.known_hosts);
  arguments.insert(arguments.begin(), {"shared.hosts", json_text(options.of_command)});
  return run.run(arguments);
}

}  // namespace

cli::Command hosts_command(const cli::Modules& modules) {
  const auto options = std::make_shared<ScanOptions>();
  cli::Command command{.name = "hosts",
                       .summary = "run a command on many hosts, or show and store their SSH host keys",
                       .arguments = "scan HOST[:PORT]... | read HOSTS -- COMMAND... | run HOSTS -- COMMAND...",
                       .required_arguments = 1};
  const auto keep = [options](const char* name) {
    return [options, name](const std::string& value) {
      std::erase_if(options->of_command, [name](const auto& option) { return option.first == name; });
      options->of_command.emplace_back(name, value);
    };
  };
  command.options = {
      {"--store", "", "add new keys to known_hosts; a changed one is never stored",
       [options](const std::string&) { options->store = true; }},
      {"--known-hosts", "FILE", "instead of ~/.ssh/known_hosts, also for jump hosts",
       [options](const std::string& file) { options->known_hosts = file; }},
      {"--inventory", "FILE", "the hosts of an inventory",
       [options](const std::string& file) {
         options->inventory = options->inventory ? *options->inventory + "," + file : file;
       }},
      {"--limit", "HOSTS", "select hosts from the inventory: 'db*,!db3,@group'",
       [options](const std::string& limit) { options->limit = limit; }},
      {"--project", "FILE", "instead of the nearest opshost.toml; none: use no project",
       [options](const std::string& file) { options->project = file; }},
      {"--file", "FILE", "more hosts, one per line; # begins a comment",
       [options](const std::string& file) { options->file = file; }},
      {"--vault-password-file", "FILE", "password of ansible-vault, or a script for it",
       [modules](const std::string& file) { set_option(cli::run_command(modules), "--vault-password-file", file); }},
      {"--sudo", "", "read, run: as root, like ssh_as_user in the inventory",
       [modules](const std::string&) { set_option(cli::run_command(modules), "--sudo", ""); }},
      {"--sudo-user", "USER", "read, run: the same as this user",
       [modules](const std::string& user) { set_option(cli::run_command(modules), "--sudo-user", user); }},
      {"--as-user", "USER", "read, run: as this user; wins over --sudo", keep("as_user")},
      {"--parallel", "N", "read, run: hosts at the same time (50)", keep("parallel")},
      {"--timeout", "TIME", "read, run: how long the command may take", keep("timeout")},
      {"--diff", "", "read, run: show differences from the most common output", keep("diff")},
      {"--json", "", "read, run: the results as JSON", keep("json")},
      {"--yes", "", "run: do not ask in production", [options](const std::string&) { options->yes = true; }},
  };
  for (auto& option : cli::mask_options()) command.options.push_back(std::move(option));
  command.run = [options, modules](const std::vector<std::string>& arguments) {
    if (arguments.front() == "read" || arguments.front() == "run") return run_on_hosts(arguments, *options, modules);
    if (arguments.front() != "scan") {
      throw Error("usage.argument",
                  describe(Value(arguments.front())) + " is not an action of hosts; use scan, read or run");
    }
    if (!options->of_command.empty())
      throw Error("usage.option", "--as-user, --parallel, --timeout, --diff and --json are not options of hosts scan");
    return scan({arguments.begin() + 1, arguments.end()}, *options, modules);
  };
  return command;
}

}  // namespace opshost::ssh
