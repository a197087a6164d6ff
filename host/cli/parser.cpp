#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "host/cli/command.hpp"
#include "host/cli/session.hpp"
#include "host/cli/short_options.hpp"
#include "host/cli/stdout_damage.hpp"
#include "host/cli/usage.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/exit_codes.hpp"
#include "host/runtime/base/text/habits.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

constexpr int kUsageError = static_cast<int>(ExitCode::script_error);

int usage_error(const std::string& text, const std::string& command) {
  const std::string help = command.empty() ? "opshost --help" : "opshost " + command + " --help";
  say("opshost: " + text + "\n`" + help + "` shows the usage.\n");
  return kUsageError;
}

/// A heading of --help, and the commands or options below it.
struct Group {
  std::string heading;
  std::vector<std::string_view> names;
};

std::vector<Group> command_groups() {
  return {{"Everyday commands", {"plan", "run", "resume", "runs", "show", "triage", "new", "help"}},
          {"Check and test procedures", {"check", "test", "describe", "preflight"}},
          {"During and after a run", {"watch", "pause", "cleanup", "abandon", "report", "incident"}},
          {"Work on hosts and servers directly", {"inventory", "hosts", "sql", "zk", "eval", "repl"}},
          {"Libraries and setup", {"scripts", "bundle", "types", "completion", "man", "version"}},
          {"Started by opshost itself", {"journal-copy", "shard"}}};
}

/// A group applies only to commands that have its first option: --parallel of `hosts` is not about a fleet.
std::vector<Group> option_groups() {
  return {
      {"Hosts", {"--inventory", "--limit", "--file", "--sudo", "--sudo-user", "--as-user", "--vault-password-file"}},
      {"Questions", {"--answer", "--answers", "--yes", "--in-doubt"}},
      {"Plan a resume or a rollback",
       {"--resume", "--rollback", "--edited", "--checkout", "--skip-host", "--skip-step", "--obstacles",
        "--ignore-later-runs"}},
      {"Output", {"--verbose", "--no-live", "--json", "--events", "--log"}},
      {"Records and copies", {"--incident", "--record", "--record-hide", "--journal-copy", "--take-over"}},
      {"Run as a fleet in Kubernetes",
       {"--on", "--shards", "--namespace", "--image", "--pod-template", "--with", "--parallel", "--max-fail"}},
      {"Scripts and their limits",
       {"--scripts", "--project", "--observe-only", "--unchecked", "--memory", "--jit", "--unsafe-lua"}}};
}

/// Moves the items that have these names out of `rest`, in the order of the names.
template <class Item>
std::vector<Item> take_named(std::vector<Item>& rest, const std::vector<std::string_view>& names) {
  std::vector<Item> taken;
  for (const auto name : names) {
    const auto found = std::ranges::find(rest, name, &Item::name);
    if (found == rest.end()) continue;
    taken.push_back(std::move(*found));
    rest.erase(found);
  }
  return taken;
}

std::string overview(std::vector<Command> commands) {
  std::string text =
      "opshost runs runbooks as Lua procedures that you can plan, resume and roll back.\n\n"
      "Usage: opshost COMMAND [OPTION...] [ARGUMENT...]\n";
  std::size_t widest = 0;
  for (const auto& command : commands) widest = std::max(widest, command.name.size());
  const auto add = [&](const std::string& heading, const std::vector<Command>& members) {
    if (!members.empty()) text += "\n" + heading + ":\n";
    for (const auto& command : members)
      text += "  " + command.name + std::string(widest + 2 - command.name.size(), ' ') + command.summary + "\n";
  };
  for (const auto& group : command_groups()) add(group.heading, take_named(commands, group.names));
  add("Other commands", commands);
  return text + "\n`opshost COMMAND --help` shows a command's options, `opshost help` how to write a procedure.\n";
}

/// The options that --help shows. A long list without headings gets them; options that are in no group come first.
std::vector<Option> shown_options(std::vector<Option> options) {
  constexpr std::size_t kLongestPlainList = 13;
  std::erase_if(options, [](const Option& option) { return option.doc.empty(); });
  const auto has_heading = [](const Option& option) { return !option.heading.empty(); };
  if (options.size() <= kLongestPlainList || std::ranges::any_of(options, has_heading)) return options;
  std::vector<Option> grouped;
  for (const auto& group : option_groups()) {
    if (!std::ranges::contains(options, group.names.front(), &Option::name)) continue;
    auto members = take_named(options, group.names);
    members.front().heading = group.heading;
    grouped.insert(grouped.end(), members.begin(), members.end());
  }
  options.insert(options.end(), grouped.begin(), grouped.end());
  return options;
}

const Command* find(const std::vector<Command>& commands, const std::string& name) {
  const auto found =
      std::find_if(commands.begin(), commands.end(), [&](const Command& command) { return command.name == name; });
  return found == commands.end() ? nullptr : &*found;
}

/// What the command has instead of an option of another tool; empty: not known. Single letters mean something else to
/// each tool, so those of ansible and kubectl are only meant where a script runs.
std::string_view instead_of(const Command& command, const std::string& option) {
  const auto instead = habit_of_option(option);
  const bool is_dry_run = instead == habit_of_option("--dry-run");
  if (is_dry_run && std::ranges::contains(command.options, "--plan", &Option::name))
    return "`--plan` shows what it would do, and does nothing";
  if (!instead.starts_with("`--")) {
    const bool is_login = command.name == "hosts" && (option == "-u" || option == "-K" || option == "-k");
    return is_login || option.starts_with("--") || command.arguments_are_the_scripts ? instead : std::string_view();
  }
  const auto name = instead.substr(1, instead.find_first_of(" `", 1) - 1);
  const bool has_it = std::any_of(command.options.begin(), command.options.end(),
                                  [name](const Option& known) { return known.name == name; });
  return has_it ? instead : std::string_view();
}

std::string unknown_option_text(const Command& command, const std::string& given) {
  std::vector<std::string> names{"--help"};
  for (const auto& option : command.options) names.push_back(option.name);
  const auto name = given.substr(0, given.find('='));
  const std::string text = "unknown option \"" + name + "\" of " + command.name;
  if (const auto instead = instead_of(command, name); !instead.empty()) return text + "; " + std::string(instead);
  const auto near = did_you_mean(name, names);
  if (!near.empty() || !command.arguments_are_the_scripts) return text + near;
  return text + "; options of the script follow its name";
}

/// If an option lacks its value, it is the last word.
std::string missing_value_text(const Command& command, const std::string& last_word) {
  const auto option = std::find_if(command.options.begin(), command.options.end(),
                                   [&](const Option& known) { return known.name == long_name_of(last_word); });
  if (option == command.options.end()) return "an option of " + command.name + " has the wrong number of values";
  return option->name + " needs a value: " + option->name + " " + option->value_name;
}

/// Consecutive options with the same description share a line.
std::string options_text(const Command& command) {
  std::string text;
  std::string left;
  const auto options = shown_options(command.options);
  for (std::size_t i = 0; i < options.size(); ++i) {
    const auto& option = options[i];
    if (text.empty() || !option.heading.empty())
      text += "\n" + (option.heading.empty() ? "Options" : option.heading) + ":\n";
    left += (left.empty() ? "  " : ", ") + option.name + (option.value_name.empty() ? "" : " " + option.value_name);
    if (i + 1 < options.size() && options[i + 1].doc == option.doc && options[i + 1].heading.empty()) continue;
    text += left + std::string(left.size() < 22 ? 22 - left.size() : 2, ' ') + option.doc;
    const auto short_name = short_name_of(option.name);
    text += (short_name.empty() ? "" : "; also " + short_name) + "\n";
    left.clear();
  }
  return text;
}

void declare(CLI::App& app, const Command& command, std::vector<std::string>& arguments) {
  if (command.arguments_are_the_scripts) app.positionals_at_end(false);
  for (const auto& option : command.options) {
    if (option.value_name.empty()) {
      app.add_flag_callback(option.name, [&option] { option.set({}); }, option.doc);
    } else {
      // An option given twice is set twice: folders are added, for other values the last one counts.
      const auto set_all = [&option](const std::vector<std::string>& values) {
        for (const auto& value : values) option.set(value);
      };
      const auto short_name = short_name_of(option.name);
      const auto names = short_name.empty() ? option.name : short_name + "," + option.name;
      app.add_option_function<std::vector<std::string>>(names, set_all, option.doc)
          ->type_name(option.value_name)
          ->allow_extra_args(false);
    }
  }
  app.add_option("arguments", arguments, "")->group("");
  app.allow_extras();
}

/// The start of the script's arguments. They are not passed to CLI11, which would take the script's options for ours.
std::size_t first_script_argument(const Command& command, std::span<const char* const> words) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string word = words[i];
    if (word == "--" || word == "-" || !word.starts_with('-')) return i;
    const auto option = std::find_if(command.options.begin(), command.options.end(),
                                     [&](const Option& known) { return known.name == long_name_of(word); });
    if (option != command.options.end() && !option->value_name.empty()) ++i;
  }
  return words.size();
}

int parse_and_run(const Command& command, std::span<const char* const> words) {
  CLI::App app;
  std::vector<std::string> arguments;
  declare(app, command, arguments);
  std::vector<std::string> ours(words.begin(), words.end());
  std::vector<std::string> scripts;
  if (command.arguments_are_the_scripts) {
    const auto split = first_script_argument(command, words);
    ours.assign(words.begin(), words.begin() + static_cast<std::ptrdiff_t>(split));
    scripts.assign(words.begin() + static_cast<std::ptrdiff_t>(split), words.end());
    if (!scripts.empty() && scripts.front() == "--") scripts.erase(scripts.begin());
  } else if (const auto end = std::ranges::find(ours, "--"); end != ours.end()) {
    scripts.assign(end + 1, ours.end());
    ours.erase(end, ours.end());
  }
  const std::string last_word = ours.empty() ? "" : ours.back();
  std::reverse(ours.begin(), ours.end());  // CLI11 expects them in reverse order
  try {
    app.parse(ours);
  } catch (const CLI::CallForHelp&) {
    standard_output().write(usage_of(command));
    return 0;
  } catch (const CLI::ArgumentMismatch&) {
    return usage_error(missing_value_text(command, last_word), command.name);
  } catch (const CLI::ParseError& error) {
    return usage_error(std::string(error.what()), command.name);
  }
  for (const auto& extra : app.remaining()) {
    if (extra.starts_with('-') && extra != "-") return usage_error(unknown_option_text(command, extra), command.name);
    arguments.push_back(extra);
  }
  arguments.insert(arguments.end(), scripts.begin(), scripts.end());
  if (arguments.size() < command.required_arguments) {
    return usage_error(command.name + " needs " + command.arguments, command.name);
  }
  if (command.arguments.empty() && !arguments.empty()) {
    return usage_error(command.name + " takes no arguments, got \"" + arguments.front() + "\"", command.name);
  }
  return command.run(arguments);
}

/// Makes the declared command `triage` do `run triage.site`. It takes all options of `run`, also those that its --help
/// leaves out. The script gets the other options, and its own --json, --sudo and --verbose.
Command triage_through(const Command& run, Command triage) {
  const auto words = std::make_shared<std::vector<std::string>>(1, "triage.site");
  for (auto& option : triage.options) {
    option.set = [words, name = option.name, is_flag = option.value_name.empty()](const std::string& value) {
      words->push_back(is_flag ? name : name + "=" + value);
    };
  }
  for (const auto& option : run.options) {
    const auto declared = std::ranges::find(triage.options, option.name, &Option::name);
    if (declared == triage.options.end()) {
      triage.options.push_back({.name = option.name, .value_name = option.value_name, .doc = "", .set = option.set});
    } else if (option.name != "--json" && option.name != "--sudo" && option.name != "--verbose") {
      declared->set = option.set;
    }
  }
  triage.run = [&run, words](const std::vector<std::string>& arguments) {
    words->insert(words->end(), arguments.begin(), arguments.end());
    return run.run(*words);
  };
  return triage;
}

/// The words for `plan`, if `scripts runbook NAME` has any that `scripts` does not take: parameters, or a site.
std::optional<std::vector<const char*>> runbook_as_plan(const Command& scripts, std::span<const char* const> words) {
  const auto action = first_script_argument(scripts, words);
  if (action == words.size() || std::string_view(words[action]) != "runbook") return std::nullopt;
  std::vector<const char*> for_plan{"--runbook"};
  std::size_t arguments = 0;
  bool has_foreign_option = false;
  bool is_value = false;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (i == action) continue;
    for_plan.push_back(words[i]);
    const std::string word = words[i];
    if (std::exchange(is_value, false)) continue;
    if (!word.starts_with('-')) {
      ++arguments;
      continue;
    }
    const auto name = word.substr(0, word.find('='));
    const auto own = std::ranges::find(scripts.options, name, &Option::name);
    if (own == scripts.options.end()) {
      has_foreign_option = has_foreign_option || (word != "--help" && word != "-h" && word != "--");
    } else {
      is_value = !own->value_name.empty() && name == word;
    }
  }
  if (arguments == 0 || !has_foreign_option) return std::nullopt;
  return for_plan;
}

int run_words(const std::vector<Command>& commands, int argc, const char* const* argv) {
  const std::span words(argv, static_cast<std::size_t>(argc));
  if (words.size() < 2) {
    standard_output().write(overview(commands));
    return 0;
  }
  const std::string name = words[1];
  if (name == "--help" || name == "-h") {
    standard_output().write(overview(commands));
    return 0;
  }
  const auto* command = find(commands, name == "--version" ? "version" : name);
  if (command == nullptr) {
    std::vector<std::string> names;
    for (const auto& known : commands) names.push_back(known.name);
    const auto instead = habit_of_command(name);
    return usage_error("unknown command \"" + name + "\"" +
                           (instead.empty() ? did_you_mean(name, names) : "; " + std::string(instead)),
                       {});
  }
  try {
    if (const auto for_plan = name == "scripts" ? runbook_as_plan(*command, words.subspan(2)) : std::nullopt)
      return parse_and_run(*find(commands, "plan"), *for_plan);
    const int exit_code = name == "triage"
                              ? parse_and_run(triage_through(*find(commands, "run"), *command), words.subspan(2))
                              : parse_and_run(*command, words.subspan(2));
    return exit_code;
  } catch (const Error& error) {
    if (error.code().starts_with("usage.")) return usage_error(error.message(), command->name);
    log_in_file(Level::error, error.message(), {{"code", error.code()}});
    say("opshost: " + error.message() + "\n");
    return kUsageError;
  }
}

}  // namespace

std::string usage_of(const Command& command) {
  return "Usage: opshost " + command.name + " [OPTION...] " + command.arguments + "\n\n" + command.summary + "\n" +
         options_text(command);
}

int run_command_line(const std::vector<Command>& commands, int argc, const char* const* argv) {
  constexpr int kSignalled = 128;
  treat_stdout_as_report();
  const int exit_code = finish_stdout(run_words(commands, argc, argv));
  // After an interruption, do not wait long for a slow reader. Otherwise wait until it has read everything.
  if (exit_code > kSignalled && exit_code != static_cast<int>(ExitCode::reader_left)) {
    standard_error().flush_within(kReaderPatience);
  } else {
    standard_error().flush();
  }
  return exit_code;
}

}  // namespace opshost::cli
