#include "host/cli/repl/recorded_line.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "host/runtime/base/command.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/secrets/credentials.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/secrets/without_credentials.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/journal/incident.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/transcript.hpp"

namespace opshost::cli {

namespace {

std::string without_colours(std::string_view text) {
  std::string plain;
  for (auto at = text.find("\x1b["); at != std::string_view::npos; at = text.find("\x1b[")) {
    const auto end = text.find_first_not_of("0123456789;", at + 2);
    const bool is_colour = end != std::string_view::npos && text[end] == 'm';
    plain += text.substr(0, is_colour ? at : at + 1);
    text.remove_prefix(is_colour ? end + 1 : at + 1);
  }
  return plain.append(text);
}

/// Masks the word after "password:", "password =" or "--password", mysql's -pWORD, curl's -u USER:WORD, sshpass's
/// -p WORD, and hashes and long random words.
std::string with_masked_words(std::string_view line) {
  constexpr std::string_view kBlanks = " \t";
  constexpr auto kNone = std::string_view::npos;
  std::string masked;
  bool follows_name = false;
  bool follows_client = false;
  std::string_view previous;
  for (std::size_t at = 0; at < line.size();) {
    const auto begin = std::min(line.find_first_not_of(kBlanks, at), line.size());
    const auto end = std::min(line.find_first_of(kBlanks, begin), line.size());
    masked += line.substr(at, begin - at);
    at = end;
    const auto word = line.substr(begin, end - begin);
    const bool is_sign = word.find_first_not_of("=:") == kNone;
    const bool is_option = follows_client && word.starts_with("-p") && word.size() > 2;
    const bool is_random = !word.starts_with('/') && !word.starts_with('-') && recorded_line(word) != word;
    const bool is_login = (previous == "-u" || previous == "--user") && word.find(':') != kNone;
    const bool is_of_sshpass = previous == "-p" && line.substr(0, begin).find("sshpass") != kNone;
    const bool is_secret = follows_name || is_option || is_random || is_login || is_of_sshpass;
    masked += !is_sign && is_secret ? "***" : printable(word);
    previous = word;
    if (!is_sign) follows_name = is_secret_name(trimmed(word, "-:\"'")) || word == "requirepass" || word == "auth_pass";
    follows_client = follows_client || word.find("mysql") != kNone || word.find("maria") != kNone || word == "sshpass";
  }
  return masked;
}

/// Masks what a sentence gives as a secret: the word after "is" in "the password of app is hunter2". Also masks each
/// word that the journal would mask in a shell line, such as -pWORD and auth=WORD.
std::string with_masked_prose(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\n";
  constexpr std::array<std::string_view, 9> kLinks{"is", "was", "to", "now", "as", "still", "=", "->", ":"};
  constexpr std::array<std::string_view, 3> kShortNames{"pass", "pw", "pwd"};
  std::string masked;
  bool has_name = false;  // earlier in this sentence
  bool expects_value = false;
  for (std::size_t at = 0; at < text.size();) {
    const auto begin = std::min(text.find_first_not_of(kBlanks, at), text.size());
    const auto end = std::min(text.find_first_of(kBlanks, begin), text.size());
    masked += text.substr(at, begin - at);
    at = end;
    const auto word = text.substr(begin, end - begin);
    const auto lower = lower_case(word);
    const auto name = trimmed(lower, "-:\"'(");
    const bool is_link = std::ranges::contains(kLinks, lower);
    const bool is_name = is_secret_name(name) || std::ranges::contains(kShortNames, name);
    masked += expects_value && !is_link && !word.empty() ? "***" : without_credentials(word);
    expects_value = is_name || (has_name && (is_link || word.ends_with(':')));
    has_name = is_name || (has_name && !word.ends_with('.') && !word.ends_with(';'));
  }
  return masked;
}

std::string command_line_of(std::span<char*> argv) {
  std::string line = "opshost";
  // Before the quoting, which would hide the patterns of secrets.
  for (const char* word : argv.subspan(1)) line += " " + shell_word(redact(word, TextKind::lua));
  return line;
}

int run_recorded(const std::function<int()>& run, std::span<char*> argv) {
  begin_recorded_line(command_line_of(argv), "");
  try {
    const int exit_code = run();
    if (exit_code != 0) transcribe("(exit code " + std::to_string(exit_code) + ")\n");
    end_recorded_line(exit_code != 0);
    return exit_code;
  } catch (const Error& error) {
    transcribe("opshost: " + error.message() + "\n");
    end_recorded_line(true);
    throw;
  }
}

}  // namespace

std::string text_for_record(std::string_view text) {
  const std::string plain = redact(without_colours(text));
  std::string kept;
  bool is_in_key = false;
  for (std::size_t at = 0; at < plain.size();) {
    const auto end = std::min(plain.find('\n', at), plain.size());
    const auto line = std::string_view(plain).substr(at, end - at);
    const bool is_border = line.contains("PRIVATE KEY-----");
    kept += is_in_key && !is_border ? "***" : with_masked_words(line);
    if (is_border) is_in_key = !line.contains("-----END");
    if (end < plain.size()) kept += '\n';
    at = end + 1;
  }
  return kept;
}

std::string note_for_record(std::string_view text) { return text_for_record(with_masked_prose(redact(text))); }

std::string line_for_record(const std::string& text) {
  constexpr std::size_t kLongestLine = 8UL * 1024;
  const auto masked = trimmed(text).starts_with(":note") ? note_for_record(text) : redact(text, TextKind::lua);
  auto kept = text_for_record(std::string_view(masked).substr(0, kLongestLine));
  if (masked.size() > kLongestLine) kept += "...";
  return kept;
}

void begin_recorded_line(const std::string& text, const std::string& site) {
  journal::record_in_incident("line", {{"text", line_for_record(text)}, {"site", site}});
  begin_transcript();
}

void end_recorded_line(bool failed) {
  standard_output().release();
  journal::record_in_incident("shown", {{"text", text_for_record(end_transcript())}, {"failed", failed}});
}

void add_incident_options(std::vector<Command>& commands, std::span<char*> argv) {
  constexpr std::array<std::string_view, 9> kRecorded{"run",  "plan", "resume", "cleanup", "abandon",
                                                      "eval", "repl", "sql",    "hosts"};
  for (auto& command : commands) {
    if (!std::ranges::contains(kRecorded, command.name)) continue;
    command.options.push_back({.name = "--incident",
                               .value_name = "NAME",
                               .doc = "add this, with its output, to the record of an incident",
                               .set = journal::name_incident});
    // The prompt records each of its lines.
    command.run = [run = std::move(command.run), is_prompt = command.name == "repl", argv](const auto& arguments) {
      const auto name = journal::incident_name();
      if (name) journal::name_incident(*name);  // checks the name from the environment
      return name && !is_prompt ? run_recorded([&] { return run(arguments); }, argv) : run(arguments);
    };
  }
}

}  // namespace opshost::cli
