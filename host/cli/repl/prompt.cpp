#include "host/cli/repl/prompt.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <iostream>
#include <string_view>
#include <utility>

#include "host/cli/ask.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/repl/lua.hpp"
#include "host/cli/repl/natives.hpp"
#include "host/cli/repl/prompt_source.hpp"
#include "host/cli/repl/recorded_line.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/gate/consent.hpp"
#include "host/runtime/journal/incident.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/natives/natives.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/prompt.hpp"

namespace opshost::cli {

namespace {

/// "!df", ":save", "help docker": no Lua. A label of Lua begins with two colons.
bool is_no_lua(std::string_view text) {
  if (text == "?" || text == "\\?") return true;
  return text.starts_with('!') || (text.starts_with(':') && !text.starts_with("::")) || text.starts_with("help ");
}

/// True if the next line of a pasted text belongs to this short command. "DELETE FROM t" must not run without the
/// WHERE below it.
bool takes_next_line(std::string_view part, std::string_view rest) {
  return trimmed(part).starts_with(":sql") && !trimmed(rest).starts_with(':');
}

/// True for ":sql db1 DELETE FROM t". False for ":sql db1", which starts the SQL mode.
bool has_sql_statement(std::string_view part) {
  constexpr std::string_view kCommand = ":sql";
  const auto command = trimmed(part);
  return command.starts_with(kCommand) &&
         trimmed(command.substr(kCommand.size())).find_first_of(" \t\n") != std::string_view::npos;
}

/// True for a shell line that ends with a backslash which is not escaped itself.
bool continues_shell_line(std::string_view part) {
  const auto command = trimmed(part);
  const bool is_shell_line = command.starts_with('!') || command.starts_with(":sh");
  return is_shell_line && (part.size() - 1 - part.find_last_not_of('\\')) % 2 == 1;
}

Awaitable<bool> agree() { co_return true; }

std::vector<StyledText> painted(std::string_view text) {
  if (is_no_lua(text)) return {{.text = std::string(text)}};
  return painted_source(text);
}

/// Puts an `end` or a bracket that closes a block below the line that opened it.
std::string with_closing_line(std::string text) {
  const auto last = text.rfind('\n');
  const auto begin = last == std::string::npos ? last : text.find_first_not_of(' ', last + 1);
  if (begin == std::string::npos) return text;
  constexpr std::array<std::string_view, 6> kClosing{"end", "else", "until", ")", "}", "]"};
  const auto line = std::string_view(text).substr(begin);
  const bool closes = std::any_of(kClosing.begin(), kClosing.end(), [&](auto word) { return line.starts_with(word); });
  const auto wanted = closes ? indentation(text) : std::nullopt;
  const std::size_t blanks = begin - last - 1;
  if (wanted && blanks > *wanted) text.erase(last + 1, blanks - *wanted);
  return text;
}

/// "engine?", as in IPython.
bool asks_about_name(std::string_view text) {
  if (!text.ends_with('?')) return false;
  text.remove_suffix(1);
  return !text.empty() && std::all_of(text.begin(), text.end(), [](char letter) {
    const char lower = lower_case(letter);
    return (lower >= 'a' && lower <= 'z') || (lower >= '0' && lower <= '9') || letter == '_' || letter == '.' ||
           letter == ':';
  });
}

}  // namespace

ReplPrompt::ReplPrompt(const SessionOptions& options, Runtime& runtime, const std::string& what)
    : options_(options),
      runtime_(runtime),
      site_(read_site(options, runtime_)),
      name_(site_.name + (site_.name.empty() || what.empty() ? "" : " ") + what),
      is_in_run_(!what.empty()),
      consent_(site_.name) {
  runtime_.vm().use_one_environment();
  prepare_names(options_, runtime_, true);
  runtime_.gate().confirm_destroy = [this](Call& call, const std::string& destroyed) {
    if (!is_typed(call)) return agree();
    const std::string place = site_.is_production ? " on " + site_.name + ", which is in production" : "";
    return confirm_in_loop(call, "About to destroy" + place + ": " + destroyed + ". Continue?");
  };
  if (site_.is_production) {
    share_confirmation_of_user(&consent_);
    gate::ask_before_changes([this](Call& call, std::string change) {
      return is_typed(call) ? consent_.ask(call, std::move(change)) : agree();
    });
  }
  if (is_terminal(STDERR_FILENO)) open_editor();
}

ReplPrompt::~ReplPrompt() {
  gate::ask_before_changes(nullptr);
  share_confirmation_of_user(nullptr);
  runtime_.gate().confirm_destroy = nullptr;
}

void ReplPrompt::open_editor() {
  editor_ = std::make_unique<LineEditor>(
      STDIN_FILENO, STDERR_FILENO,
      LineEditor::Hooks{
          .wait = [this] { return wait_at_terminal(); },
          .complete = [this](std::string_view text) { return complete(text); },
          .show = [](std::string_view text) { standard_error().write(text); },
          .enter = [this](std::string text, bool is_pasted) { return entered(std::move(text), is_pasted); },
          .paint =
              [this](std::string_view text) {
                if (mode_.empty()) return painted(text);
                return std::vector<StyledText>{{.text = std::string(text)}};
              }});
  for (const auto& entry : history_.earlier()) editor_->remember(entry);
}

void ReplPrompt::greet() {
  say("opshost; `help` explains, Tab completes, Ctrl-C stops a line, Ctrl-D ends\n");
  if (const auto line = front_end_text(runtime_, "plan/project_line", {}); !line.empty()) say(line + "\n");
}

bool ReplPrompt::is_interrupted() const {
  return runtime_.watchdog().interrupted_by() != 0 || runtime_.scheduler().stopped_now();
}

bool ReplPrompt::forget_interrupt() { return runtime_.watchdog().forget_interrupt(); }

int ReplPrompt::run() {
  greet();
  if (site_.is_production) say(site_.name + " is in production: each line asks before it changes something.\n");
  if (const auto name = journal::incident_name()) say("Lines and output are recorded in the incident " + *name + ".\n");
  while (!end_) {
    if (const auto entry = read_entry()) {
      run_entry(*entry);
      after_entry();
    } else if (!forget_interrupt()) {
      if (mode_.empty() || is_interrupted()) break;
      run_command("\\q");  // Ctrl-D leaves only the mode
      if (!end_) read_state(lines_.size());
    }
  }
  history_.keep();
  if (const int signal = runtime_.watchdog().interrupted_by(); signal != 0) return 128 + signal;
  return end_.value_or(0);
}

// --- What is typed ---

/// nullopt: the input ended, or Ctrl-C was pressed.
std::optional<std::string> ReplPrompt::read_entry() {
  const bool ends_in_line = is_terminal(STDOUT_FILENO) && standard_output().holds_back();
  standard_output().release();
  runtime_.watchdog().set_at_prompt(true);
  const bool is_shown = wait_for_reader(runtime_.scheduler(), standard_output(), [this] { return is_interrupted(); });
  if (ends_in_line || !is_shown) standard_error().write("\n");
  auto entry = !is_shown ? std::nullopt : editor_ ? edit_entry() : read_plainly();
  runtime_.watchdog().set_at_prompt(false);
  return entry;
}

std::string ReplPrompt::shown_name() const {
  return mode_.empty() ? name_ : name_ + (name_.empty() ? "" : " ") + mode_;
}

std::optional<std::string> ReplPrompt::edit_entry() {
  const bool is_red = site_.is_production && wants_color(STDERR_FILENO);
  const std::string mark = site_.is_production && !is_red ? " [production]" : "";
  auto entry = editor_->read_line(shown_name() + mark + "> ", is_red ? Style::bad : Style::plain);
  // Ctrl-C has stopped the requests already.
  if (while_completing_ && !is_interrupted()) call_helper("prompt/live/end_requests", {});
  while_completing_.reset();
  // Like in shells, what begins with a space is not kept in the history.
  if (!entry || entry->empty() || entry->starts_with(' ')) return entry;
  editor_->remember(*entry);
  history_.add(*entry);
  return entry;
}

std::optional<std::string> ReplPrompt::read_plainly() {
  // A terminal in its line mode holds back the last line of a pasted text, so only a semicolon proves the end.
  const auto is_whole = [this](const Parts& parts) {
    const auto& last = parts.texts.back();
    return !parts.needs_more &&
           (!has_sql_statement(last) || call_helper("prompt/sql/is_unfinished", {last}) != Value(true));
  };
  std::string entry;
  do {
    say(entry.empty() ? shown_name() + "> " : ">> ");
    std::string line;
    if (!wait_at_terminal() || !std::getline(std::cin, line)) {
      say("\n");
      return std::nullopt;
    }
    entry += (entry.empty() ? "" : "\n") + line;
  } while (!is_whole(parts_of(entry)));
  return entry;
}

/// False: Ctrl-C was pressed. Connections are kept alive meanwhile.
bool ReplPrompt::wait_at_terminal() {
  const auto come_back = [this] {
    if (editor_) editor_->come_back();
  };
  wait_for_input(runtime_.scheduler(), STDIN_FILENO, come_back, [this] { return is_interrupted(); });
  return !runtime_.scheduler().interrupted() && !is_interrupted();
}

Completion ReplPrompt::complete(std::string_view text) {
  while_completing_.emplace();
  // A request for Tab must end soon, even if its server does not react.
  auto& unwind_within = runtime_.vm().context().unwind_within;
  const auto usual = std::exchange(unwind_within, std::chrono::milliseconds(20));
  Value found;
  try {
    found = call_front_end(runtime_, "prompt/completion", {std::string(text), text_list(site_.hosts)});
  } catch (const Error&) {
    found = ValueMap();  // a module cannot be loaded, or Ctrl-C was pressed
  }
  unwind_within = usual;
  return {.typed = text_field(found, "typed").size(),
          .names = text_list_field(found, "names"),
          .notes = text_list_field(found, "notes"),
          .about = text_field(found, "about")};
}

LineEditor::Entered ReplPrompt::entered(std::string text, bool is_pasted) {
  const bool indents = !is_pasted && mode_.empty() && !is_no_lua(text);
  if (indents) text = with_closing_line(std::move(text));
  const auto parts = parts_of(text);
  // Without bracketed paste (TERM=dumb, vi keys) each pasted line ends with Enter, while the next one already waits.
  const bool awaits_rest = is_pasted && has_sql_statement(parts.texts.back());
  if (!parts.needs_more && !awaits_rest) return {.text = std::move(text)};
  text += '\n';
  if (indents) text.append(indentation(text).value_or(0), ' ');
  return {.text = std::move(text), .is_whole = false};
}

bool ReplPrompt::needs_more(const std::string& part) {
  if (is_no_lua(trimmed(part))) return continues_shell_line(part);
  if (!mode_.empty()) return call_helper("prompt/is_unfinished", {part}) == Value(true);
  return is_unfinished(runtime_, prompt_source(part)) && !ends_in_quotes(part);
}

/// Pasted text may have many statements and expressions. Each is a part, as if it had been typed by itself.
ReplPrompt::Parts ReplPrompt::parts_of(const std::string& entry) {
  Parts parts;
  std::string part;
  for (std::size_t begin = 0; begin <= entry.size();) {
    const auto end = std::min(entry.find('\n', begin), entry.size());
    if (parts.needs_more) part += '\n';
    part.append(entry, begin, end - begin);
    const bool continues = end < entry.size() && takes_next_line(part, std::string_view(entry).substr(end + 1));
    parts.needs_more = continues || needs_more(part);
    if (!parts.needs_more) parts.texts.push_back(std::exchange(part, {}));
    begin = end + 1;
  }
  if (parts.needs_more) parts.texts.push_back(std::move(part));
  return parts;
}

// --- What runs it ---

void ReplPrompt::run_entry(const std::string& entry) {
  const auto parts = parts_of(entry).texts;
  for (std::size_t i = 0; i < parts.size() && !end_; ++i) {
    const bool was_lua = mode_.empty();
    const bool succeeded = run_recorded_part(parts[i], entry.starts_with(' '));
    // The other parts were split by the rules of the old language.
    if ((succeeded && was_lua == mode_.empty()) || i + 1 == parts.size()) continue;
    const auto left =
        static_cast<std::size_t>(std::count_if(parts.begin() + static_cast<std::ptrdiff_t>(i) + 1, parts.end(),
                                               [](const std::string& part) { return !trimmed(part).empty(); }));
    const std::string cause = succeeded ? "change of the mode" : "error";
    if (left > 0) say("Statements skipped after this " + cause + ": " + std::to_string(left) + ".\n");
    return;
  }
}

bool ReplPrompt::run_recorded_part(const std::string& part, bool is_private) {
  if (trimmed(part).empty()) return true;
  begin_recorded_line(is_private ? "(not recorded: the line began with a space)" : part, shown_name());
  const std::size_t lines_before = lines_.size();
  const bool succeeded = run_part(part);
  end_recorded_line(!succeeded);
  if (!end_) read_state(lines_before);
  return succeeded;
}

bool ReplPrompt::run_part(const std::string& part) {
  const std::string text(trimmed(part));
  forget_confirmed_users();
  if (text == "?" || text == "\\?") return show_help("");
  if (text.starts_with('!')) return run_shell_line(text.substr(1));
  if (text.starts_with(':') && !text.starts_with("::")) return run_word(text);
  if (text == "help" || text.starts_with("help ")) return show_help(text.substr(4));
  if (!mode_.empty()) return run_command(text);
  if (text.starts_with("help(") && text.ends_with(')')) return show_help(text.substr(5, text.size() - 6));
  if (asks_about_name(text)) return show_help(text.substr(0, text.size() - 1));
  if (text == "exit" || text == "quit") return quit();
  return run_lua(part);
}

bool ReplPrompt::quit() {
  end_ = 0;
  return true;
}

void ReplPrompt::end_unless_forgotten() {
  if (!forget_interrupt()) end_ = 128 + runtime_.watchdog().interrupted_by();
}

/// `_` is the last value that was shown.
void ReplPrompt::keep_last(lua_State* thread, int count) {
  const int first = lua_gettop(thread) - count + 1;
  if (count == 0 || lua_isnil(thread, first)) return;
  lua_State* main = runtime_.vm().state();
  runtime_.vm().push_chunk_environment();
  lua_pushliteral(main, "_");
  lua_pushvalue(thread, first);
  lua_xmove(thread, main, 1);
  lua_rawset(main, -3);
  lua_pop(main, 1);
}

}  // namespace opshost::cli
