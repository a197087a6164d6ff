#include "host/runtime/base/secrets/command_patterns.hpp"

#include <algorithm>
#include <array>
#include <string>

#include "host/runtime/base/secrets/account_passwords.hpp"
#include "host/runtime/base/secrets/private_keys.hpp"
#include "host/runtime/base/secrets/secret_names.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/secrets/word_starts.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost {

namespace {

constexpr auto kNowhere = std::string_view::npos;
/// How far a pattern searches back for its program, or forward for its end. It keeps the total time linear.
constexpr std::size_t kLongestCommand = 1024;

bool is_quote(char letter) { return letter == '"' || letter == '\''; }

/// A word of a program's command line after which a password follows.
struct PasswordWord {
  std::string_view program;  ///< the start of its name
  std::string_view word;     ///< an option of one letter may have its value attached
  std::size_t skipped = 0;   ///< the words between it and the password
};

constexpr auto kPasswordWords = std::to_array<PasswordWord>({{"sshpass", "-p"},
                                                             {"redis-cli", "-a"},
                                                             {"valkey-cli", "-a"},
                                                             {"mongo", "-p"},
                                                             {"ipmitool", "-P"},
                                                             {"ldap", "-w"},
                                                             {"rabbitmqadmin", "-p"},
                                                             {"docker login", "-p"},
                                                             {"podman login", "-p"},
                                                             {"keytool", "-new"},
                                                             {"mysqladmin", "password"},
                                                             {"mariadb-admin", "password"},
                                                             {"redis-cli", "requirepass"},
                                                             {"redis-cli", "masterauth"},
                                                             {"rabbitmqctl", "add_user", 1},
                                                             {"rabbitmqctl", "change_password", 1}});

/// CommandFinder::run can find something only where one of these begins.
constexpr WordStarts kCommandMarks = [] {
  WordStarts marks(std::to_array<std::string_view>({"-", ":", "=", "'", "\""}));
  for (const auto& known : kPasswordWords) {
    if (!known.word.starts_with('-')) marks.add(known.word);
  }
  return marks;
}();

class CommandFinder {
 public:
  CommandFinder(std::string_view text, TextKind kind, std::vector<TextRange>& found)
      : text_(text), kind_(kind), found_(found) {}

  void run() {
    for (auto i = kCommandMarks.next(text_, 0); i < text_.size(); i = kCommandMarks.next(text_, i + 1)) {
      const char letter = text_[i];
      const bool begins_word = i == 0 || std::string_view(" \t\n\"'").contains(text_[i - 1]);
      if (letter == '-' && begins_word) option(i);
      if (letter == ':' && ends_with(i, "authorization")) header(i + 1);
      if (is_quote(letter) && (ends_with(i, "secret.hide(") || ends_with(i, "secret.hide "))) add(word_at(i));
      if (letter == '\'' && ends_with(i, " replace ") && has_before(i, "identified")) add(word_at(i));
      // In source code, an expression follows these words.
      if (kind_ == TextKind::lua) continue;
      if (begins_word) password_word(i);
      if (letter == '-' && begins_word) option_of_keystore(i);
      if (letter == ':') colon(i);
      if (letter == '=') setting(i);
      if (letter == '\'' && ends_with(i, " password ") && is_about_role(i))
        add(word_at(text_.substr(i).starts_with("'\\''") ? i + 3 : i));  // within the quotes of a shell
    }
  }

 private:
  [[nodiscard]] std::string_view text_of(TextRange range) const {
    return text_.substr(range.begin, range.end - range.begin);
  }

  /// `ending` is in lower case; the text may be in any.
  [[nodiscard]] bool ends_with(std::size_t end, std::string_view ending) const {
    return end >= ending.size() && std::ranges::equal(text_.substr(end - ending.size(), ending.size()), ending, {},
                                                      [](char c) { return lower_case(c); });
  }

  /// The command up to `end`, in lower case. A backslash at the end of a line continues it.
  [[nodiscard]] std::string command_before(std::size_t end) const {
    auto near = lower_case(text_.substr(end - std::min(end, kLongestCommand), std::min(end, kLongestCommand)));
    for (auto at = near.find("\\\n"); at != kNowhere; at = near.find("\\\n", at)) near.replace(at, 2, "  ");
    return near.substr(near.find_last_of("\n|") + 1);
  }

  /// A quick test that saves most calls of command_before, which is too slow for each word of a long text.
  [[nodiscard]] bool is_near(std::size_t end, std::string_view word) const {
    if (lower_text_.empty()) lower_text_ = lower_case(text_);
    const auto length = std::min(end, kLongestCommand);
    return std::string_view(lower_text_).substr(end - length, length).find(word) != kNowhere;
  }

  [[nodiscard]] bool has_before(std::size_t end, std::string_view word) const {
    return is_near(end, word) && command_before(end).find(word) != kNowhere;
  }

  /// True if a word of the command is a program whose name begins so. A folder such as /var/lib/mysql is none.
  [[nodiscard]] bool has_program(std::size_t end, std::string_view name) const {
    if (!is_near(end, name)) return false;
    const auto command = command_before(end);
    for (auto at = command.find(name); at != kNowhere; at = command.find(name, at + 1)) {
      const auto before = std::string_view(command).substr(0, at);
      if (at == 0 || before.ends_with("bin/") || before.ends_with("./") ||
          std::string_view(" \"'!(;`").find(before.back()) != kNowhere) {
        return true;
      }
    }
    return false;
  }

  /// Like has_program, for a program in any folder, and only within a command of a list such as "a && b".
  [[nodiscard]] bool has_tool(std::size_t end, std::string_view name) const {
    if (!is_near(end, name.substr(0, name.find(' ')))) return false;
    auto command = command_before(end);
    command.erase(0, command.find_last_of(";&") + 1);
    // Two words of a list of words.
    if (name.find(' ') != kNowhere) {
      std::ranges::replace_if(command, [](char c) { return is_quote(c) || c == ','; }, ' ');
      const auto repeated = std::ranges::unique(command, [](char a, char b) { return a == ' ' && b == ' '; });
      command.erase(repeated.begin(), repeated.end());
    }
    for (auto at = command.find(name); at != kNowhere; at = command.find(name, at + 1)) {
      const auto after = command.find_first_not_of("abcdefghijklmnopqrstuvwxyz", at + name.size());
      const bool begins = at == 0 || std::string_view(" \t\"'!(`/=").find(command[at - 1]) != kNowhere;
      if (begins && after != kNowhere && (command[after] == ' ' || is_quote(command[after]))) return true;
    }
    return false;
  }

  /// True within CREATE or ALTER of a user or role of PostgreSQL.
  [[nodiscard]] bool is_about_role(std::size_t end) const {
    constexpr std::array<std::string_view, 4> kStarts{"create user", "alter user", "create role", "alter role"};
    return std::ranges::any_of(kStarts, [&](std::string_view start) { return has_before(end, start); });
  }

  /// The word that begins at `at`, without its quotes. `quote`: the quote that was opened before it, or 0.
  [[nodiscard]] TextRange word_at(std::size_t at, char quote = 0) const {
    const auto near = text_.substr(0, std::min(text_.size(), at + kLongestCommand));
    if (quote == 0 && at + 1 < near.size() && near[at] == '\\' && is_quote(near[at + 1])) {
      const std::array<char, 2> closing{'\\', near[at + 1]};
      return {at + 2, std::min(near.find(std::string_view(closing.data(), 2), at + 2), near.size())};
    }
    if (quote == 0 && at < near.size() && is_quote(near[at])) quote = near[at++];
    std::size_t end = at;
    while (end < near.size() && near[end] != '\n' && near[end] != quote) {
      if (quote == 0 && (near[end] == ' ' || near[end] == '`' || is_quote(near[end]))) break;
      // Within quotes a backslash keeps the next character. Outside, it belongs to the quote of a text around the
      // command.
      if (near[end] == '\\' && end + 1 < near.size() && (quote != 0 || is_quote(near[end + 1]))) {
        if (quote == 0) break;
        ++end;
      }
      ++end;
    }
    return {at, end};
  }

  /// The word after the one that ends at `end`; empty: the command ends there.
  [[nodiscard]] TextRange word_after(std::size_t end) const {
    const auto rest = text_.substr(end);
    if (rest.starts_with(" \\\n")) return word_at(std::min(text_.find_first_not_of(" \t", end + 3), text_.size()));
    for (const std::string_view separator : {" ", "\", ", "\",", "', ", "',"}) {
      if (rest.starts_with(separator)) return word_at(end + separator.size());
    }
    return {end, end};
  }

  void add(TextRange range) {
    const auto value = text_of(range);
    const bool is_variable = value.starts_with('$');
    if (!value.empty() && !is_variable && value != "<***>" && !is_secret_reference(value)) found_.push_back(range);
  }

  /// For a word that may be missing: then its "opening" quote closes a string of JSON or Lua.
  void add_if_present(TextRange range) {
    const bool is_separator = text_of(range).find_first_of(",:}])") == 0 && text_[range.begin - 1] == '"';
    if (!is_separator) add(range);
  }

  void option(std::size_t at) {
    const auto rest = text_.substr(at, kLongestCommand);
    const auto name = rest.substr(0, rest.find_first_of(" =\"'\\\n"));
    // In a list of words the value ends with the element. A quote before a command only begins the whole line.
    const char quote = at > 0 && is_quote(text_[at - 1]) && !(at > 1 && text_[at - 2] == '\\') ? text_[at - 1] : '\0';
    if (name.starts_with("--") && is_masked_name(name)) {
      rest.substr(name.size()).starts_with('=') ? add(word_at(at + name.size() + 1)) : separate_value(at + name.size());
    } else if (name.starts_with("-p")) {
      constexpr std::array<std::string_view, 6> kOfFind{"-print", "-print0", "-printf", "-path", "-perm", "-prune"};
      const bool is_attached =
          name.size() > 2 || (quote == 0 && rest.substr(2).find_first_of("'\"") == 0 && !ends_text(at + 3));
      if (is_attached && !std::ranges::contains(kOfFind, name) &&
          (has_program(at, "mysql") || has_program(at, "mariadb")))
        add(word_at(at + 2, quote));
    } else if ((name.starts_with("-u") || name == "--user" || name == "--proxy-user") &&
               (has_program(at, "curl") || has_tool(at, "etcdctl"))) {
      const bool is_attached = name.starts_with("-u") && name.size() > 2;
      const auto login = is_attached ? word_at(at + 2, quote) : value_of_option(at + name.size());
      if (const auto mark = text_of(login).find(':'); mark != kNowhere) add({login.begin + mark + 1, login.end});
    }
  }

  [[nodiscard]] TextRange value_of_option(std::size_t end) const {
    return text_.substr(end).starts_with('=') ? word_at(end + 1) : word_after(end);
  }

  /// `openssl -passout pass:PASS`, `keytool -storepass PASS`.
  void option_of_keystore(std::size_t at) {
    constexpr std::string_view kLiteral = "pass:";
    const auto rest = text_.substr(at, kLongestCommand);
    const auto name = rest.substr(0, rest.find_first_of(" =\"'\\\n"));
    if (name.find("pass") == kNowhere) return;
    const auto value = value_of_option(at + name.size());
    if (text_of(value).starts_with(kLiteral)) {
      add({value.begin + kLiteral.size(), value.end});
    } else if (name.ends_with("pass") && (has_tool(at, "keytool") || has_tool(at, "jarsigner"))) {
      add_if_present(value);
    }
  }

  void password_word(std::size_t at) {
    const auto rest = text_.substr(at);
    for (const auto& [program, word, skipped] : kPasswordWords) {
      if (rest.front() != word.front() || !rest.starts_with(word) || !has_tool(at, program)) continue;
      const auto end = at + word.size();
      auto value = word_after(end);
      for (std::size_t i = 0; i < skipped; ++i) value = word_after(value.end);
      if (word.size() == 2 && value.begin == end && !(is_quote(rest.size() > 2 ? rest[2] : ' ') && ends_text(end + 1)))
        value = word_at(end, is_quote(text_[at - 1]) ? text_[at - 1] : '\0');
      // The -p of `sshpass -e ssh` and of `docker run --name mongo` is a port.
      constexpr std::size_t kLongestPort = 5;
      const auto shown = text_of(value);
      const bool is_port = word == "-p" && shown.find_first_not_of("0123456789.:") == kNowhere &&
                           (shown.find(':') != kNowhere || shown.size() <= kLongestPort);
      if (!is_port && !shown.starts_with('-')) add_if_present(value);
    }
  }

  /// A header of HTTP, or the login in the JDBC URL of Oracle.
  void colon(std::size_t at) {
    if (ends_with(at, "jdbc:oracle:thin") || ends_with(at, "jdbc:oracle:oci")) {
      const auto login = word_at(at + 1);
      const auto slash = text_of(login).find('/');
      const auto host = text_of(login).rfind('@');
      if (host != kNowhere && slash < text_of(login).find('@')) add({login.begin + slash + 1, login.begin + host});
      return;
    }
    constexpr std::size_t kLongestName = 64;
    const auto near = text_.substr(at - std::min(at, kLongestName), std::min(at, kLongestName));
    // Not find_last_of, which is several times slower: each time of day has two colons.
    const auto is_before_name = [](char c) { return c == ' ' || c == '\t' || c == '\n' || c == '=' || is_quote(c); };
    const std::string_view name(std::find_if(near.rbegin(), near.rend(), is_before_name).base(), near.end());
    // Other names before a colon may be those of steps: "renew-token: done".
    const bool is_header = (name.size() > 2 && lower_case(name[0]) == 'x' && name[1] == '-') ||
                           ends_with(at, "private-token") || ends_with(at, "job-token");
    if (is_header && is_masked_name(name)) add_if_present(word_at(at + (text_.substr(at).starts_with(": ") ? 2 : 1)));
  }

  /// True if the quote before `at` closed a text, instead of opening a value.
  [[nodiscard]] bool ends_text(std::size_t at) const {
    return at >= text_.size() || std::string_view(" ,)}]\n").find(text_[at]) != kNowhere;
  }

  /// `--password PASS`. Help and messages have sentences and usage lines with such options, too.
  void separate_value(std::size_t end_of_name) {
    constexpr std::array<std::string_view, 14> kNoValues{"is",   "to",   "and",   "or",   "takes", "needs",  "with",
                                                         "TEXT", "FILE", "VALUE", "NAME", "WORD",  "STRING", "SECRET"};
    const auto value = word_after(end_of_name);
    // In {"flag":"--password","kind":"string"} the next word is a key.
    if (text_.substr(end_of_name).starts_with("\",") && text_.substr(value.end).starts_with("\":")) return;
    if (!text_of(value).starts_with('-') && !std::ranges::contains(kNoValues, text_of(value))) add(value);
  }

  void header(std::size_t at) {
    if (at < text_.size() && text_[at] == ' ') ++at;
    const auto scheme = word_at(at);
    constexpr std::array<std::string_view, 3> kSchemes{"bearer", "basic", "token"};
    if (std::ranges::contains(kSchemes, lower_case(text_of(scheme))) && text_.substr(scheme.end).starts_with(' '))
      add(word_at(scheme.end + 1));
  }

  /// A whole line "password = PASS", as in my.cnf, also in a diff.
  void setting(std::size_t equals) {
    constexpr std::size_t kLongestLine = 200;
    if (!text_.substr(equals + 1).starts_with(' ')) return;
    const auto near = text_.substr(equals - std::min(equals, kLongestLine), std::min(equals, kLongestLine));
    const auto name = trimmed(near.substr(near.rfind('\n') + 1), " \t+-");
    if (name.find_first_of(" \t") != kNowhere || !is_masked_name(name)) return;
    const auto value = word_at(equals + 2);
    const bool is_code = text_of(value).find('(') != kNowhere || text_of(value).ends_with(',');
    if (!is_code && (value.end == text_.size() || text_[value.end] == '\n')) add(value);
  }

  std::string_view text_;
  mutable std::string lower_text_;  ///< empty until is_near needs it
  TextKind kind_;
  std::vector<TextRange>& found_;
};

}  // namespace

void find_passwords_in_commands(std::string_view text, TextKind kind, std::vector<TextRange>& found) {
  CommandFinder(text, kind, found).run();
  if (kind != TextKind::lua) find_account_passwords(text, found);
  // A key that was cut short ends with its quotes, so that it does not take the rest of a JSON document with it.
  for (const auto& key : find_private_keys(text)) {
    const auto secret = text.substr(key.begin, key.end - key.begin);
    auto length = std::min(secret.find_first_of("\"'"), secret.size());
    while (length < secret.size() && secret[length - 1] == '\\') --length;
    found.push_back({key.begin, key.begin + length});
  }
}

Value without_passwords_in_commands(const Value& value) {
  if (const auto* text = value.get_if<std::string>()) return redact(*text);
  if (const auto* line = value.get_if<Opaque>(); line != nullptr && !line->secret) return Opaque{redact(line->shown)};
  if (const auto* map = value.get_if<ValueMap>()) {
    ValueMap safe;
    for (const auto& [name, element] : *map) {
      const auto* text = element.get_if<std::string>();
      const bool is_password = text != nullptr && !text->empty() && is_masked_name(name) && !is_secret_reference(*text);
      safe.emplace_back(name, is_password ? Value("***") : without_passwords_in_commands(element));
    }
    return safe;
  }
  const auto* list = value.get_if<ValueList>();
  if (list == nullptr) return value;
  // The words as the patterns know a list, and where each one begins there. Quotes would end a word early.
  std::string line;
  std::vector<std::size_t> begins;
  ValueList safe;
  for (const auto& element : *list) {
    safe.push_back(without_passwords_in_commands(element));
    const auto* word = safe.back().get_if<std::string>();
    begins.push_back((line += '"').size());
    for (const char letter : word == nullptr ? std::string_view() : *word)
      line += is_quote(letter) || letter == '\\' ? '_' : letter;
    line += "\", ";
  }
  std::vector<TextRange> found;
  find_passwords_in_commands(line, TextKind::any, found);
  for (const auto& range : found) {
    const auto index = static_cast<std::size_t>(std::ranges::upper_bound(begins, range.begin) - begins.begin()) - 1;
    const auto* word = safe[index].get_if<std::string>();
    // A word with blanks is a command of its own, which was redacted above.
    if (word == nullptr || line.compare(range.begin, 3, "***") == 0) continue;
    safe[index] = word->substr(0, range.begin - begins[index]) + "***";
  }
  return safe;
}

void hide_bound_passwords(ValueList& arguments) {
  const auto* statement = arguments.size() < 2 ? nullptr : arguments[0].get_if<std::string>();
  const auto* given = statement == nullptr ? nullptr : arguments[1].get_if<ValueList>();
  if (given == nullptr) return;
  std::size_t number = 0;
  for (auto mark = statement->find('?'); mark != kNowhere && number < given->size();
       mark = statement->find('?', mark + 1), ++number) {
    const auto* text = (*given)[number].get_if<std::string>();
    if (text == nullptr) continue;
    constexpr std::size_t kEnough = 64;
    const auto before = lower_case(trimmed(
        std::string_view(*statement).substr(mark - std::min(mark, kEnough), std::min(mark, kEnough)), " \t\r\n=("));
    const bool is_of_account = (before.ends_with(" by") || before.ends_with(" replace")) &&
                               lower_case(*statement).find("identified") != kNowhere;
    if (!is_of_account && !before.ends_with("master_password") && !before.ends_with("source_password")) continue;
    auto values = *given;
    values[number] = Opaque{"<***>", std::make_shared<Secret>(plain_password(*text, "a value of a statement"))};
    arguments[1] = std::move(values);
    given = arguments[1].get_if<ValueList>();
  }
}

}  // namespace opshost
