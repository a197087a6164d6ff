#include "host/runtime/base/secrets/account_passwords.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <string>

#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/secrets/word_starts.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost {

namespace {

constexpr auto kNotFound = std::string_view::npos;
/// How far the search goes from the name of a program, in both directions. It keeps the total time linear.
constexpr std::size_t kAroundProgram = 1024;
constexpr std::size_t kMostArguments = 24;
/// Each command that is of interest has one of these.
constexpr auto kAccountMarks =
    std::to_array<std::string_view>({"passwd", "useradd", "usermod", "groupadd", "groupmod", "newusers", "htdigest",
                                     "pdbedit", "kinit", "cryptsetup", "smbclient", "sudo -", "--password-stdin"});
constexpr WordStarts kAccountStarts(kAccountMarks);

bool is_among(char letter, std::string_view letters) { return letters.contains(letter); }

bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::contains(words, word);
}

/// "chpasswd" of "/usr/sbin/chpasswd"; empty for a path such as /etc/passwd.
std::string_view program_name(std::string_view word) {
  const auto slash = word.rfind('/');
  if (slash == kNotFound) return word;
  const auto folder = word.substr(0, slash);
  return folder.ends_with("bin") || folder == "." ? word.substr(slash + 1) : std::string_view();
}

/// True for "-b" and "-cbB" with the letter b.
bool has_short_option(std::string_view word, char letter) {
  return word.size() > 1 && word[0] == '-' && word[1] != '-' && is_among(letter, word);
}

enum class PasswordInput : std::uint8_t {
  none,
  lines,  ///< each line is a password
  pairs,  ///< NAME:PASSWORD
};

PasswordInput input_of(std::string_view command) {
  constexpr std::string_view kBetween = " \t\n\"',;|&()<>`";
  auto found = PasswordInput::none;
  std::string_view previous;
  bool is_of_sudo = false;
  for (auto at = command.find_first_not_of(kBetween); at != kNotFound; at = command.find_first_not_of(kBetween, at)) {
    const auto word = command.substr(at, command.find_first_of(kBetween, at) - at);
    const auto name = program_name(word);
    at += word.size();
    if (is_of_sudo && (has_short_option(word, 'S') || word == "--stdin")) return PasswordInput::lines;
    is_of_sudo = name == "sudo" || (is_of_sudo && (word.starts_with('-') || is_among(previous, {"-u", "-g"})));
    const bool is_data = is_among(previous, {"getent", "grep", "tee", "cat"}) || name.contains('.');
    previous = word;
    if (is_data) continue;
    if (is_among(name, {"chpasswd", "chgpasswd", "newusers"})) {
      if (found == PasswordInput::none) found = PasswordInput::pairs;
    } else if (name.ends_with("passwd") ||
               is_among(name, {"saslpasswd2", "htdigest", "pdbedit", "kinit", "cryptsetup", "--password-stdin"})) {
      found = PasswordInput::lines;
    }
  }
  return found;
}

/// The password in each line of `part`. `has_escapes`: a line also ends at the two characters \n, as for printf.
std::vector<TextRange> passwords_in(std::string_view text, TextRange part, PasswordInput input, bool has_escapes) {
  std::vector<TextRange> found;
  text = text.substr(0, part.end);
  for (auto at = part.begin; at < part.end;) {
    auto line = text.substr(at, text.find('\n', at) - at);
    const auto escape = has_escapes ? line.find("\\n") : kNotFound;
    line = line.substr(0, escape);
    const auto colon = input == PasswordInput::pairs ? line.find(':') : kNotFound;
    const auto begin = colon == kNotFound ? 0 : colon + 1;
    if (begin < line.size()) found.push_back({at + begin, at + line.size()});
    at += line.size() + (escape == kNotFound ? 1 : 2);
  }
  return found;
}

/// Works on a text whose backslashes are undone, so that a command reads the same within any quotes.
class AccountFinder {
 public:
  AccountFinder(const TextView& view, std::size_t offset, std::vector<TextRange>& found)
      : view_(view), text_(view.text), offset_(offset), found_(found) {}

  /// `mark` is a position within the name of a program.
  void look_at(std::size_t mark) {
    const auto near = text_.substr(0, mark).substr(mark - std::min(mark, kAroundProgram));
    const auto begin = mark - near.size() + (near.find_last_of(" \t\n\"'`;|&(=") + 1);
    const auto words = words_from(begin);
    if (words.empty()) return;
    arguments(words, near.ends_with("openssl ") || near.ends_with("openssl\", \"") || near.ends_with("openssl\",\""));
    const auto line = near.substr(near.rfind('\n') + 1);
    const auto start = mark - line.size() + (line.find_last_of("|;&") + 1);
    const auto input = input_of(text_.substr(start, words.back().range.end - start));
    if (input == PasswordInput::none) return;
    here_document(mark - line.size(), input);
    if (start > 1 && text_[start - 1] == '|' && text_[start - 2] != '|') piped(start - 1, input);
  }

 private:
  struct Word {
    TextRange range;          ///< without the quotes, if they enclose the whole word
    bool is_literal = false;  ///< a shell expands nothing in it
    std::size_t end = 0;      ///< after its quotes
  };

  [[nodiscard]] std::string_view text_of(const Word& word) const {
    return text_.substr(word.range.begin, word.range.end - word.range.begin);
  }

  /// One word of a shell. A quote that only a separator follows closes a text around the command.
  [[nodiscard]] Word shell_word_at(std::string_view near, std::size_t begin) const {
    auto end = begin;
    std::size_t quotes = 0;
    while (end < near.size() && !is_among(near[end], " \t\n;|&<>)`")) {
      if (is_among(near[end], "\"'")) {
        const auto closing = near.find(near[end], end + 1);
        const bool ends_text = end > begin && near[end - 1] != ':' && near[end - 1] != '=' &&
                               (end + 1 == near.size() || is_among(near[end + 1], " \n,)]}:"));
        if (ends_text || closing == kNotFound) break;
        end = closing;
        ++quotes;
      }
      ++end;
    }
    const bool is_enclosed = quotes == 1 && is_among(near[begin], "\"'") && near[end - 1] == near[begin];
    if (!is_enclosed) return {.range = {begin, end}, .end = end};
    return {.range = {begin + 1, end - 1}, .is_literal = near[begin] == '\'', .end = end};
  }

  /// The elements of a list in Lua or JSON; `at` is after the opening quote of the first one.
  [[nodiscard]] static std::vector<Word> elements_from(std::string_view near, std::size_t at) {
    std::vector<Word> words;
    while (words.size() < kMostArguments) {
      const char quote = near[at - 1];
      auto end = near.find(quote, at);
      while (end != kNotFound && end + 1 < near.size() && !is_among(near[end + 1], ",]} "))
        end = near.find(quote, end + 1);
      if (end == kNotFound) break;
      words.push_back({.range = {at, end}, .is_literal = true, .end = end + 1});
      const auto next = near.find_first_not_of(", ", end + 1);
      if (next == kNotFound || near[end + 1] != ',' || !is_among(near[next], "\"'")) break;
      at = next + 1;
    }
    return words;
  }

  [[nodiscard]] std::vector<Word> words_from(std::size_t at) const {
    const auto near = text_.substr(0, std::min(text_.size(), at + kAroundProgram));
    const auto end_of_name = near.find_first_of(" \t\n\"'", at);
    const bool is_list = at > 0 && end_of_name != kNotFound && is_among(near[at - 1], "\"'") &&
                         near[end_of_name] == near[at - 1] && near.substr(end_of_name + 1).starts_with(',');
    if (is_list) return elements_from(near, at);
    std::vector<Word> words;
    while (at < near.size() && words.size() < kMostArguments) {
      const auto word = shell_word_at(near, at);
      if (word.end == at) break;
      words.push_back(word);
      at = std::min(near.find_first_not_of(" \t", word.end), near.size());
      if (at == word.end) break;
    }
    return words;
  }

  void add(TextRange range, bool is_literal) {
    if (range.begin >= range.end) return;
    const auto value = text_.substr(range.begin, range.end - range.begin);
    // The patterns also get lists whose quotes are replaced by "_".
    const auto bare = trimmed(value, "_\"");
    const auto second = bare.find('$', 1);
    const bool is_hash = second != kNotFound && second > 1 && bare.substr(1, second - 1).size() <= 8 &&
                         (std::isdigit(static_cast<unsigned char>(bare[1])) != 0 ||
                          is_among(bare.substr(1, second - 1), {"y", "gy", "apr1", "argon2id"}));
    const bool is_variable = bare.starts_with('$') && !is_hash && !is_literal;
    if (is_variable || value.contains("***") || is_secret_reference(value)) return;
    const auto original = view_.original(range.begin, range.end);
    found_.push_back({offset_ + original.begin, offset_ + original.end});
  }

  void add(const Word& word, std::size_t skipped = 0) {
    add({word.range.begin + skipped, word.range.end}, word.is_literal);
  }

  /// The arguments that are no options. `with_value`: the options that take the next word.
  [[nodiscard]] std::vector<Word> operands(const std::vector<Word>& words,
                                           std::initializer_list<std::string_view> with_value) const {
    std::vector<Word> found;
    for (std::size_t i = 1; i < words.size(); ++i) {
      const auto word = text_of(words[i]);
      if (!word.starts_with('-') || !found.empty()) {
        found.push_back(words[i]);
      } else if (is_among(word, with_value) || is_among(std::string{'-', word.back()}, with_value)) {
        ++i;
      }
    }
    return found;
  }

  /// `-p VALUE`, `-mp VALUE`, `-pVALUE`, `--password VALUE`, `--password=VALUE`.
  void option_value(const std::vector<Word>& words, char letter) {
    constexpr std::string_view kLong = "--password=";
    for (std::size_t i = 1; i < words.size(); ++i) {
      const auto word = text_of(words[i]);
      if (word.size() > 2 && word[0] == '-' && word[1] == letter) {
        add(words[i], 2);
      } else if (word.starts_with(kLong)) {
        add(words[i], kLong.size());
      } else if (i + 1 < words.size() &&
                 (word == "--password" || (has_short_option(word, letter) && word.back() == letter))) {
        add(words[++i]);
      }
    }
  }

  void arguments(const std::vector<Word>& words, bool follows_openssl) {
    const auto name = program_name(text_of(words.front()));
    const auto has_option = [&](char letter) {
      return std::ranges::any_of(words, [&](const Word& word) { return has_short_option(text_of(word), letter); });
    };
    if (is_among(name, {"htpasswd", "mosquitto_passwd"}) && has_option('b')) {
      const auto given = operands(words, {"-C", "-r", "-H"});
      const std::size_t position = has_option('n') && given.size() == 2 ? 1 : 2;
      if (position < given.size()) add(given[position]);
    } else if (is_among(name, {"useradd", "usermod", "groupadd", "groupmod"})) {
      option_value(words, 'p');
    } else if (is_among(name, {"slappasswd", "ldappasswd"})) {
      option_value(words, 's');
      option_value(words, 'a');
    } else if (name == "smbpasswd") {
      option_value(words, 'w');
    } else if (name == "mkpasswd" || (name == "passwd" && follows_openssl)) {
      const auto given = operands(words, {"-salt", "-in", "-m", "-S", "-R", "-P", "--method", "--salt", "--rounds"});
      if (!given.empty()) add(given.front());
    } else if (name == "smbclient") {
      for (const auto& word : words) {
        if (const auto mark = text_of(word).find('%'); mark != kNotFound) add(word, mark + 1);
      }
    }
  }

  void add_input(const Word& word, PasswordInput input) {
    for (const auto& range : passwords_in(text_, word.range, input, true)) add(range, word.is_literal);
  }

  /// `<<< WORD` or `<<END` in the line that begins at `line`.
  void here_document(std::size_t line, PasswordInput input) {
    const auto near = text_.substr(0, std::min(text_.size(), line + 2 * kAroundProgram));
    const auto end_of_line = near.find('\n', line);
    const auto mark = near.substr(0, end_of_line).find("<<", line);
    const auto at = mark == kNotFound ? mark : near.find_first_not_of("<- \t", mark);
    if (at == kNotFound) return;
    const auto word = shell_word_at(near, near.substr(at).starts_with("$'") ? at + 1 : at);
    if (near.substr(mark).starts_with("<<<")) return add_input(word, input);
    if (text_of(word).empty()) return;
    std::vector<TextRange> lines;
    for (auto end = end_of_line; end != kNotFound;) {
      const auto begin = end + 1;
      end = near.find('\n', begin);
      // The last line may have the closing quote of a text around the script.
      if (trimmed(near.substr(begin, end - begin)).starts_with(text_of(word))) {
        for (const auto& range : lines) add_input({.range = range, .is_literal = word.is_literal}, input);
        return;
      }
      lines.push_back({begin, end});
    }
  }

  /// The arguments of one echo or printf.
  void printed(const std::vector<Word>& words, PasswordInput input) {
    std::size_t first = 1;
    while (first < words.size() && is_among(text_of(words[first]), {"-n", "-e", "-ne", "-en", "--"})) ++first;
    if (first == words.size()) return;
    if (text_of(words.front()) == "echo") {
      for (auto i = first; i < words.size(); ++i) add_input(words[i], input);
      return;
    }
    const auto format = text_of(words[first]);
    if (!format.contains("%s")) return add_input(words[first], input);
    const bool has_names = input == PasswordInput::pairs && format.contains("%s:%s");
    for (auto i = first + (has_names ? 2 : 1); i < words.size(); i += has_names ? 2 : 1)
      add_input(words[i], format.contains(":%s") ? PasswordInput::lines : input);
  }

  /// `echo ... |`, and `(echo ...; echo ...) |`.
  void piped(std::size_t pipe, PasswordInput input) {
    const auto from = pipe - std::min(pipe, kAroundProgram);
    const auto before = text_.substr(0, text_.find_last_not_of(" \t", pipe - 1) + 1);
    const auto group = before.ends_with(')') ? before.rfind('(') : before.ends_with('}') ? before.rfind("{ ") : pipe;
    std::size_t tries = 0;
    for (auto at = before.size(); at-- > from && tries < kMostArguments;) {
      const auto rest = before.substr(at);
      if (!rest.starts_with("echo ") && !rest.starts_with("printf ")) continue;
      ++tries;
      const auto words = words_from(at);
      if (words.empty() || (words.back().end != before.size() && (group == kNotFound || at < group))) continue;
      printed(words, input);
      if (at < group) return;
    }
  }

  const TextView& view_;
  std::string_view text_;
  std::size_t offset_;
  std::vector<TextRange>& found_;
};

}  // namespace

void find_account_passwords(std::string_view text, std::vector<TextRange>& found) {
  // A view takes many times the memory of its text, so a long text is searched in parts that overlap.
  constexpr std::size_t kPart = 16 * kAroundProgram;
  for (std::size_t begin = 0; begin < text.size(); begin += kPart) {
    const auto offset = begin - std::min(begin, kAroundProgram);
    const auto part = text.substr(offset, begin - offset + kPart + 2 * kAroundProgram);
    if (kAccountStarts.next(part, 0) == part.size()) continue;
    if (std::ranges::none_of(kAccountMarks, [part](auto mark) { return part.contains(mark); })) continue;
    const TextView raw{.text = std::string(part), .origin = {}};
    const auto view = part.contains('\\') ? undo_backslashes(raw) : raw;
    AccountFinder finder(view, offset, found);
    for (const auto mark : kAccountMarks) {
      for (auto at = view.text.find(mark); at != kNotFound; at = view.text.find(mark, at + 1)) {
        const auto position = offset + view.original(at, at + 1).begin;
        if (position >= begin && position < begin + kPart) finder.look_at(at);
      }
    }
  }
}

std::vector<TextRange> find_passwords_in_input(std::string_view command, std::string_view input) {
  const auto kind = input_of(command);
  return kind == PasswordInput::none ? std::vector<TextRange>() : passwords_in(input, {0, input.size()}, kind, false);
}

ValueList without_password_input(ValueList arguments) {
  auto* options = arguments.size() < 2 ? nullptr : arguments.back().get_if<ValueMap>();
  if (options == nullptr) return arguments;
  for (auto& [name, value] : *options) {
    const auto* input = name == "stdin" ? value.get_if<std::string>() : nullptr;
    if (input == nullptr) continue;
    const auto& command = arguments[arguments.size() - 2];
    std::string line = command.get_if<Opaque>() == nullptr ? "" : command.get_if<Opaque>()->shown;
    if (const auto* words = command.get_if<ValueList>()) {
      for (const auto& word : *words) line += (word.get_if<std::string>() ? *word.get_if<std::string>() : "") + " ";
    }
    std::string safe;
    std::size_t copied = 0;
    for (const auto& range : find_passwords_in_input(line, *input)) {
      safe.append(*input, copied, range.begin - copied) += "***";
      copied = range.end;
    }
    if (copied > 0) value = safe + input->substr(copied);
  }
  return arguments;
}

}  // namespace opshost
