// The command line of `opshost sql`. stdlib/internal/prompt/sql/command.lua does the work.
#include "host/cli/repl/sql_command.hpp"

#include <algorithm>
#include <array>

#include "host/cli/natives/front_end.hpp"
#include "host/cli/repl/consent.hpp"
#include "host/cli/repl/natives.hpp"
#include "host/cli/repl/prompt_journal.hpp"
#include "host/cli/stdout_damage.hpp"

namespace opshost::cli {

namespace {

struct SqlOptions {
  bool yes = false;
  bool csv = false;
  bool escape_formulas = false;
  bool keep_formulas = false;
  bool diff = false;
  std::string max_rows;
  std::string timeout;
};

int run_sql(const SessionOptions& session, const SqlOptions& options, const Modules& modules,
            const std::vector<std::string>& arguments) {
  const auto runtime = open_session(session, modules);
  if (const auto failed = read_inventory(session, *runtime)) return *failed;
  const auto journal = PromptJournal::attach(*runtime, "sql");
  const ScriptOutput output(/*is_data=*/true, nullptr);
  const OneLinerConsent consent(session, *runtime, options.yes);
  const auto given = present_fields({{"json", session.json},
                                     {"csv", options.csv},
                                     {"escape_formulas", options.escape_formulas},
                                     {"keep_formulas", options.keep_formulas},
                                     {"diff", options.diff},
                                     {"max_rows", options.max_rows},
                                     {"timeout", options.timeout}});
  Value result;
  const auto outcome = run_front_end(*runtime, "prompt/sql/command", {text_list(arguments), given}, result);
  if (outcome.error.code().starts_with("usage.")) throw Error(outcome.error);
  const auto* returned = result.get_if<std::int64_t>();
  const int exit_code = returned != nullptr ? static_cast<int>(*returned) : outcome.exit_code;
  journal->finish(exit_code, outcome.returned ? nullptr : &outcome.error);
  if (!outcome.returned) report(outcome, session, *runtime);
  return exit_code;
}

}  // namespace

Command sql_command(const Modules& modules) {
  const auto session = std::make_shared<SessionOptions>();
  const auto options = std::make_shared<SqlOptions>();
  Command command{.name = "sql",
                  .summary = "run SQL on one or many MySQL servers",
                  .arguments = "HOSTS STATEMENT",
                  .required_arguments = 2};
  command.options = {
      json_option(session, "one JSON object for each row"),
      {"--csv", "", "the rows as CSV; fails at a spreadsheet formula",
       [options](const std::string&) { options->csv = true; }},
      {"--escape-formulas", "", "with --csv: put ' before a formula, for a spreadsheet",
       [options](const std::string&) { options->escape_formulas = true; }},
      {"--keep-formulas", "", "with --csv: write formulas exactly, for a program",
       [options](const std::string&) { options->keep_formulas = true; }},
      {"--diff", "", "only the rows that differ between the servers",
       [options](const std::string&) { options->diff = true; }},
      {"--max-rows", "N", "rows for each host (1000; all for JSON and CSV)",
       [options](const std::string& count) { options->max_rows = count; }},
      {"--timeout", "TIME", "how long a statement may take (a read 60s, a change 1h)",
       [options](const std::string& time) { options->timeout = time; }},
      {"--yes", "", "do not ask before a change in production", [options](const std::string&) { options->yes = true; }},
  };
  constexpr std::array<std::string_view, 7> kShared{
      "--inventory", "--sudo", "--limit", "--project", "--log", "--observe-only", "--vault-password-file"};
  for (auto& option : session_options(session)) {
    if (std::ranges::contains(kShared, option.name)) command.options.push_back(std::move(option));
  }
  for (auto& option : mask_options()) command.options.push_back(std::move(option));
  command.run = [session, options, modules](const std::vector<std::string>& arguments) {
    return run_sql(*session, *options, modules, arguments);
  };
  return command;
}

}  // namespace opshost::cli
