#include "host/cli/repl/script.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

#include "host/cli/repl/prompt_source.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/value.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost::cli {

namespace {

std::vector<Token> tokens_of(std::string_view source) {
  std::vector<Token> tokens;
  SourceLexer lexer(source);
  for (Token token = lexer.next(); token.kind != Token::Kind::end && token.kind != Token::Kind::broken;
       token = lexer.next())
    tokens.push_back(token);
  return tokens;
}

/// The variables in the text, and how often each stands there. Locals of functions and blocks are among them.
std::map<std::string, std::size_t> names_in(std::string_view source) {
  std::map<std::string, std::size_t> names;
  std::string brackets;
  const auto tokens = tokens_of(source);
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const Token& token = tokens[i];
    if (token.is("(") || token.is("{") || token.is("[")) brackets += token.text;
    if ((token.is(")") || token.is("}") || token.is("]")) && !brackets.empty()) brackets.pop_back();
    if (token.kind != Token::Kind::name) continue;
    const bool is_field = i > 0 && (tokens[i - 1].is(".") || tokens[i - 1].is(":"));
    const bool is_key = brackets.ends_with('{') && i + 1 < tokens.size() && tokens[i + 1].is("=");
    if (!is_field && !is_key) ++names[std::string(token.text)];
  }
  return names;
}

/// True if the text uses `_`, other than as the name of a value that nobody wants.
bool uses_last(std::string_view source) {
  const auto tokens = tokens_of(source);
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const bool is_unwanted = (i > 0 && (tokens[i - 1].is("for") || tokens[i - 1].is("local"))) ||
                             (i + 1 < tokens.size() && tokens[i + 1].is("in"));
    if (tokens[i].kind == Token::Kind::name && tokens[i].text == "_" && !is_unwanted) return true;
  }
  return false;
}

/// The names that the text declares if `local` stands before it: of `a, b = ...` and `function a(...)`.
std::set<std::string> assigned_first(std::string_view source) {
  std::set<std::string> names;
  const auto tokens = tokens_of(source);
  if (tokens.size() > 2 && tokens[0].is("function") && tokens[2].is("(")) return {std::string(tokens[1].text)};
  for (std::size_t i = 0; i + 1 < tokens.size() && tokens[i].kind == Token::Kind::name; i += 2) {
    names.emplace(tokens[i].text);
    if (tokens[i + 1].is("=")) return names;
    if (!tokens[i + 1].is(",")) break;
  }
  return {};
}

/// The text with a question in place of each string that is a secret; nullopt: one stands elsewhere.
std::optional<std::string> without_secrets(const std::string& source) {
  const std::string shown = redact(source, TextKind::lua);
  if (shown == source) return source;
  const auto tokens = tokens_of(source);
  const auto shown_tokens = tokens_of(shown);
  if (tokens.size() != shown_tokens.size()) return std::nullopt;
  std::string text;
  std::string name = "secret";
  std::size_t copied = 0;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const Token& token = tokens[i];
    if (token.kind == Token::Kind::name) name = token.text;
    if (token.source == shown_tokens[i].source) continue;
    if (token.kind != Token::Kind::string) return std::nullopt;
    text.append(source, copied, token.offset - copied);
    text += "require(\"ops\").secret.input(\"" + name + "\")";
    copied = token.offset + token.source.size();
  }
  text.append(source, copied);
  return redact(text, TextKind::lua) == text ? std::optional(text) : std::nullopt;
}

std::string as_comment(const std::string& why, const std::string& text) {
  std::string comment = "-- " + why + ":\n";
  std::istringstream lines(redact(text, TextKind::lua));
  for (std::string line; std::getline(lines, line);) comment += "--   " + line + "\n";
  return comment;
}

std::string joined_names(const std::set<std::string>& names) {
  std::string text;
  for (const auto& name : names) text += (text.empty() ? "" : ", ") + name;
  return text;
}

/// Writes the lines one after the other and remembers what is declared.
class Writer {
 public:
  Writer(const std::set<std::string>& variables, bool keeps_last) : variables_(variables), keeps_last_(keeps_last) {}

  void write(const ReplScript::Line& line) {
    if (!line.is_done) return append(as_comment("failed", line.text));
    const auto source = without_secrets(prompt_source(line.text));
    if (!source) return append(as_comment("left out, because it has a secret", line.text));
    const auto names = names_in(*source);
    std::set<std::string> fresh;
    for (const auto& [name, count] : names) {
      used_.insert(name);
      if (variables_.contains(name) && declared_.insert(name).second) fresh.insert(name);
    }
    const bool is_function = source->starts_with("function");
    const bool stands_once =
        std::all_of(fresh.begin(), fresh.end(), [&](const auto& name) { return names.at(name) == 1; });
    const bool declares = !fresh.empty() && fresh == assigned_first(*source) && (is_function || stands_once);
    if (!fresh.empty() && !declares) append("local " + joined_names(fresh) + "\n");
    append((declares ? "local " : "") + statement(line, *source) + "\n");
  }
  [[nodiscard]] const std::string& text() const { return text_; }
  /// The names in all lines, for the modules among them.
  [[nodiscard]] const std::set<std::string>& used() const { return used_; }

 private:
  void append(const std::string& text) { text_ += text; }

  std::string statement(const ReplScript::Line& line, const std::string& source) {
    if (line.values == 0) return source;
    // A comment at the end must not hide what follows.
    const std::string end = source.find("--") == std::string::npos ? "" : "\n";
    std::string value = source + end;
    if (!line.is_expression) {
      constexpr std::string_view kReturn = "return ";
      value =
          source.starts_with(kReturn) ? source.substr(kReturn.size()) + end : "(function() " + source + end + " end)()";
    }
    if (line.values > 1) return "print(" + value + ")";
    used_.insert("ops");
    const std::string print = variables_.contains("ops") ? "require(\"ops\").print" : "ops.print";
    return keeps_last_ ? "_ = " + value + "\n" + print + "(_)" : print + "((" + value + "))";
  }

  const std::set<std::string>& variables_;
  bool keeps_last_;
  std::set<std::string> declared_{};
  std::set<std::string> used_{};
  std::string text_{};
};

}  // namespace

void ReplScript::add_shell_line(const std::string& line, int exit_code) {
  const std::string quoted = describe(Value(line), std::numeric_limits<std::size_t>::max());
  add({.text = exit_code == 0 ? "io.write(local.run(require(\"ops\").shell(" + quoted + ")).stdout)" : "!" + line,
       .is_done = exit_code == 0});
}

std::string ReplScript::text(const std::set<std::string>& variables, const std::vector<std::string>& modules) const {
  const bool keeps_last =
      std::any_of(lines_.begin(), lines_.end(), [](const Line& line) { return line.is_done && uses_last(line.text); });
  Writer writer(variables, keeps_last);
  for (const auto& line : lines_) writer.write(line);
  std::string required;
  for (const auto& module : modules) {
    if (module != "local" && writer.used().contains(module) && !variables.contains(module))
      required += "local " + module + " = require \"" + module + "\"\n";
  }
  if (keeps_last) required += "local _  -- the last value that was shown\n";
  return required + (required.empty() ? "" : "\n") + writer.text();
}

}  // namespace opshost::cli
