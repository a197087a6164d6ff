// What the prompt does with a line.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <string_view>
#include <vector>

#include "host/cli/ask.hpp"
#include "host/cli/check/complete/complete_name.hpp"
#include "host/cli/natives/front_end.hpp"
#include "host/cli/repl/lua.hpp"
#include "host/cli/repl/prompt.hpp"
#include "host/cli/repl/prompt_source.hpp"
#include "host/cli/repl/shell.hpp"
#include "host/cli/run/eval.hpp"
#include "host/cli/run/print_values.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/names.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/log/error_output.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

/// True for the name of a program that a shell finds.
bool is_program(const std::string& name) {
  const char* path = std::getenv("PATH");
  if (path == nullptr || name.empty() || name.find('/') != std::string::npos) return false;
  for (std::string_view folders = path; !folders.empty();) {
    const auto end = std::min(folders.find(':'), folders.size());
    const std::string file = std::string(folders.substr(0, end)) + "/" + name;
    if (end > 0 && access(file.c_str(), X_OK) == 0) return true;
    folders.remove_prefix(std::min(end + 1, folders.size()));
  }
  return false;
}

/// True for what people type in a shell: "docker ps", "ls -l /tmp".
bool looks_like_shell(const std::string& text) {
  const auto words = words_of(text);
  if (words.empty() || !is_program(words.front())) return false;
  constexpr std::string_view kOperators = "=+*%^<>,;:)}]~";
  return words.size() == 1 || kOperators.find(words[1].front()) == std::string_view::npos;
}

/// "~/x" as shells have it.
std::string expanded(const std::string& path) {
  const char* home = std::getenv("HOME");
  return home != nullptr && path.starts_with("~/") ? home + path.substr(1) : path;
}

/// The field in `attempt to index field 'nmae' (a nil value)`; empty: another message.
std::string field_that_was_nil(const std::string& message) {
  constexpr std::string_view kBegin = " field '";
  const auto begin = message.find(kBegin);
  const auto end = message.find("' (a nil value)");
  if (begin == std::string::npos || end == std::string::npos) return {};
  return message.substr(begin + kBegin.size(), end - begin - kBegin.size());
}

/// The message without "repl:1: ", which says nothing about a single line.
std::string without_position(const std::string& message) {
  constexpr std::string_view kFirstLine = "repl:1: ";
  return message.starts_with(kFirstLine) ? message.substr(kFirstLine.size()) : message;
}

}  // namespace

const std::vector<ReplPrompt::Word>& ReplPrompt::words() {
  static const std::vector<Word> all{
      {":help", "[NAME]", "the same as help", &ReplPrompt::show_help},
      {":quit", "", "the same as Ctrl-D", &ReplPrompt::quit},
      {":save", "FILE", "write this session as a script", &ReplPrompt::save},
  };
  return all;
}

bool ReplPrompt::run_word(const std::string& text) {
  const auto end = std::min(text.find(' '), text.size());
  const std::string name = text.substr(0, end);
  for (const auto& word : words()) {
    if (name == word.name) return (this->*word.run)(std::string(trimmed(text.substr(end))));
  }
  return show_words(name);
}

bool ReplPrompt::show_words(const std::string& unknown) {
  std::string text = "There is no " + unknown + " here, but:\n";
  for (const auto& word : words()) {
    const std::string usage = std::string(word.name) + " " + word.argument;
    text += "  " + usage + std::string(usage.size() < 14 ? 14 - usage.size() : 1, ' ') + word.doc + "\n";
  }
  say(text + "A line for the shell begins with !.\n");
  return false;
}

bool ReplPrompt::run_lua(const std::string& text) {
  consent_.begin_line();
  const std::string source = prompt_source(text);
  std::size_t shown = 0;
  bool is_nil = false;
  const auto outcome = evaluate(runtime_, source, kReplChunk, {}, [&](lua_State* thread, int count) {
    print_values(thread, count);
    keep_last(thread, count);
    shown = static_cast<std::size_t>(count);
    is_nil = count == 1 && lua_isnil(thread, -1);
  });
  script_.add({.text = text,
               .is_expression = is_lua(runtime_, "return " + source),
               .values = shown,
               .is_done = outcome.returned});
  if (outcome.returned && is_interrupted()) {  // Ctrl-C while a log was shown
    end_unless_forgotten();
    return false;
  }
  if (outcome.returned) {
    if (is_nil) tell_meant(text, text.substr(text.find_last_of(".[") + 1));
    return true;
  }
  tell_failure(outcome, text);
  tell_meant_host(outcome.error);
  tell_meant(text, field_that_was_nil(outcome.error.message()));
  if (outcome.error.code() == "exit") end_ = outcome.exit_code;
  if (outcome.error.code() == "interrupted") end_unless_forgotten();
  return false;
}

/// For a host that was not reached and is not in the inventory: the similar name that is.
void ReplPrompt::tell_meant_host(const Error& error) {
  const auto host = text_field(error.detail(), "host");
  if (!error.code().ends_with(".unreachable") || host.empty()) return;
  const auto nearest = nearest_name(host, site_.hosts);
  if (!nearest || *nearest == host) return;
  say("The inventory has no host " + describe(Value(host)) + "; did you mean " + describe(Value(*nearest)) + "?\n");
}

/// Of a value without that field, the similar one. Results of opshost warn by themselves.
void ReplPrompt::tell_meant(const std::string& text, const std::string& field) {
  if (field == "0]") return say("Lists begin at [1].\n");
  const auto place =
      field.empty() ? CallPlace() : call_place(std::string_view(text).substr(0, text.find("." + field) + 1));
  if (place.joint != '.') return;
  const std::string owner(place.owner);
  if (const auto meant = nearest_name(field, lua::complete_name(runtime_.vm(), owner + ".").names)) {
    say(owner + " has no " + field + ", but " + *meant + ".\n");
  }
}

void ReplPrompt::tell_failure(const Outcome& outcome, const std::string& text) {
  const auto& code = outcome.error.code();
  if (code != "script.syntax" && code != "script.undeclared") return report(outcome, options_, runtime_);
  std::string message = without_position(outcome.error.message());
  if (looks_like_shell(text)) message += "; a line for the shell begins with !: !" + text;
  say(message + "\n");
}

/// Asks for each line, because nobody can tell what a shell will do.
bool ReplPrompt::confirm_shell_line(const std::string& line) {
  const std::string question = site_.name + " is in production. A line for the shell may change it:\n  !" +
                               printable(redact(line)) + "\nRun it?";
  standard_output().flush();
  standard_error().flush();
  runtime_.watchdog().set_at_prompt(true);
  const bool agreed = confirm_at_rest(runtime_.scheduler(), question, [this] { return is_interrupted(); });
  runtime_.watchdog().set_at_prompt(false);
  if (agreed) return true;
  if (is_interrupted()) end_unless_forgotten();
  say("The line was not confirmed; nothing was run.\n");
  return false;
}

bool ReplPrompt::run_shell_line(const std::string& line) {
  if (trimmed(line).empty()) {
    say("Write the line behind it: !df -h\n");
    return false;
  }
  if (options_.observe_only) {
    say("A line for the shell may change something, and this was started with --observe-only.\n");
    return false;
  }
  if (site_.is_production && !confirm_shell_line(line)) return false;
  if (!admit_shell_line(line)) return false;
  standard_output().flush();
  standard_error().flush();
  int code = 0;
  try {
    code = run_in_shell(runtime_.scheduler(), line);
  } catch (const Error& error) {
    say(error.message() + "\n");
    return false;
  }
  // The line may have left the cursor anywhere: blanks for a whole row lead to the next one, unless it stands at the
  // begin of one.
  if (editor_) standard_error().write(std::string(terminal_width(STDERR_FILENO), ' ') + "\r");
  constexpr int kInterrupted = 130;
  if (code != 0 && code != kInterrupted) say("exit code " + std::to_string(code) + "\n");
  script_.add_shell_line(line, code);
  return code == 0;
}

/// Loading all modules takes a moment, so Ctrl-C must work here, too.
bool ReplPrompt::show_help(const std::string& about) {
  try {
    auto words = words_of(about);
    const auto declared = runtime_.declared_modules();
    if (!words.empty()) {
      const std::string asked = words.front();
      if (words.size() == 1) words.front() = documented(runtime_, declared, asked);
      if (words.front() == asked && variables().contains(asked)) return show_variable(asked);
    }
    standard_output().write_verbatim(front_end_text(runtime_, "help/prompt", {Value(text_list(words))}));
    return true;
  } catch (const Error& error) {
    if (error.code() != "interrupted") throw;
    end_unless_forgotten();
    return false;
  }
}

/// Of a value that no declaration describes.
bool ReplPrompt::show_variable(const std::string& name) {
  std::string text = name + " is a variable of yours";
  const auto fields = lua::complete_name(runtime_.vm(), name + ".").names;
  for (const auto& field : fields) text += (field == fields.front() ? ", with the fields " : ", ") + field;
  say(text + "\n");
  return true;
}

bool ReplPrompt::save(const std::string& argument) {
  if (argument.empty()) {
    say("Name the file: :save FILE\n");
    return false;
  }
  const std::string file = expanded(argument);
  const auto& inventory = options_.inventory.file;
  const std::string text = "-- A session of `opshost repl`. Run it again with: opshost run " +
                           (inventory ? "--inventory " + *inventory + " " : "") + argument + "\n" +
                           script_.text(variables(), runtime_.vm().bindings());
  // An earlier file of this session is written anew, no other one.
  const int how = saved_.contains(file) ? O_TRUNC : O_EXCL;
  const Descriptor written(::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | how, 0600));
  const int failure = written ? write_file(written.get(), text) : errno;
  if (failure != 0) {
    say("Nothing was written to " + file + ": " + (failure == EEXIST ? "it exists already" : errno_text(failure)) +
        "\n");
    return false;
  }
  saved_.insert(file);
  say("Written to " + file + "\n");
  return true;
}

}  // namespace opshost::cli
