#include "bindings/keepalived/masking.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "bindings/keepalived/definitions.hpp"
#include "bindings/keepalived/keywords.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"

namespace opshost::keepalived {

namespace {

constexpr std::string_view kHidden = "***";
constexpr std::string_view kWordEnds = " \t\r\"{}()";
constexpr std::string_view kSequence = "~SEQ";  // as long as ~LST

/// The end of a keyword in the line; kNowhere: it is not there.
std::size_t find_keyword(std::string_view line, std::string_view keyword) {
  for (std::size_t at = 0; (at = line.find(keyword, at)) != std::string_view::npos; at += keyword.size()) {
    const std::size_t end = at + keyword.size();
    const bool begins = at == 0 || (kWordEnds.contains(line[at - 1])) || begins_comment(line[at - 1]);
    const bool ends = end == line.size() || kWordEnds.contains(line[end]);
    if (begins && ends) return end;
  }
  return kNowhere;
}

/// An option whose value has a password. Short options mean something else to other programs.
struct PasswordOption {
  std::string_view program;  ///< a part of its name; empty: any program
  std::string_view option;
  bool is_attached = false;  ///< without a value right behind it, the program prompts for the password
};
constexpr std::array<PasswordOption, 20> kPasswordOptions{{{"mysql", " -p", true},
                                                           {"mariadb", " -p", true},
                                                           {"", " --password=", true},
                                                           {"", "-password "},
                                                           {"", " --pass "},
                                                           {"", " --pass="},
                                                           {"", " --token"},
                                                           {"", "Authorization:"},
                                                           {"redis-cli", " -a"},
                                                           {"valkey-cli", " -a"},
                                                           {"curl", " -u"},
                                                           {"curl", " --user "},
                                                           {"curl", " -U"},
                                                           {"curl", " --proxy-user "},
                                                           {"etcdctl", " --user"},
                                                           {"mongo", " -p"},
                                                           {"sshpass", " -p"},
                                                           {"ipmitool", " -P"},
                                                           {"ldap", " -w"},
                                                           {"rabbitmqadmin", " -p"}}};

/// The user option of curl behind other short options: "curl -sfu user:WORD".
std::size_t find_joined_user(std::string_view line) {
  for (std::size_t at = line.find("curl"); at != kNowhere && (at = line.find(" -", at)) != kNowhere;) {
    at += 2;
    const std::size_t end = std::min(line.find_first_not_of("fgiIkLsSv46", at), line.size());
    if (line.substr(end).starts_with('u')) return end + 1;
  }
  return kNowhere;
}

/// The first password in a command of a script: "mysqladmin -uroot -pWORD ping", "PGPASSWORD=WORD psql".
std::size_t find_client_password(std::string_view line) {
  std::size_t first = find_joined_user(line);
  for (const auto& [program, option, is_attached] : kPasswordOptions) {
    const std::size_t at = line.find(option, line.find(program));
    if (at == kNowhere) continue;
    const std::size_t value = at + option.size();
    if (value < line.size() && !(is_attached && is_blank(line[value]))) first = std::min(first, value);
  }
  for (const auto& range : find_secret_values(line)) first = std::min(first, range.begin);
  return first;
}

/// Passwords that are not read as statements: in comments, in lines for other hosts, behind another statement.
std::size_t find_password(std::string_view line) {
  const std::size_t found = std::min(find_keyword(line, "auth_pass"), find_client_password(line));
  if (found != kNowhere) return found;
  // These two are ordinary words as well, so they count at the beginning of a comment only.
  const std::size_t first = line.find_first_not_of("#! \t");
  if (first == std::string_view::npos || first == 0 || line.find_first_of("#!") >= first) return kNowhere;
  for (const std::string_view keyword : {"password", "key"}) {
    if (line.substr(first).starts_with(keyword) && find_keyword(line.substr(first), keyword) == keyword.size()) {
      return first + keyword.size();
    }
  }
  return kNowhere;
}

/// The names that a line with a password uses: $NAME, ${NAME}.
void add_names(std::string_view line, std::set<std::string, std::less<>>& names) {
  for (std::size_t at = 0; (at = line.find('$', at)) != std::string_view::npos;) {
    ++at;
    if (at < line.size() && line[at] == '{') ++at;
    const std::size_t end = std::min(
        line.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_", at), line.size());
    names.emplace(line.substr(at, end - at));
  }
}

/// Calls `visit(begin, line)` for each line, without its line break.
template <class Visit>
void each_line(std::string_view text, const Visit& visit) {
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    std::size_t last = end;
    while (last > begin && text[last - 1] == '\r') --last;
    visit(begin, text.substr(begin, last - begin));
    begin = end + 1;
  }
}

}  // namespace

std::string masked(std::string_view text, const Tree& tree) {
  // Keywords that are secret in certain blocks only, by the place of their statements.
  std::map<std::size_t, std::string_view> keywords;
  for (std::size_t i = 1; i < tree.statements.size(); ++i) {
    const Statement& statement = tree.statements[i];
    const std::string& keyword = statement.keyword();
    const bool may_be_secret = statement.file == 0 && (keyword == "password" || keyword == "key");
    if (may_be_secret && is_secret_keyword(block_of(tree, statement.owner), keyword)) {
      keywords.emplace(statement.begin, keyword);
    }
  }
  // Where each line is hidden from: offsets in the text.
  std::set<std::size_t> hidden;
  std::set<std::string, std::less<>> names;
  each_line(text, [&](std::size_t begin, std::string_view line) {
    const auto keyword = keywords.lower_bound(begin);
    const bool has_keyword = keyword != keywords.end() && keyword->first < begin + line.size();
    const std::size_t found = has_keyword ? find_keyword(line, keyword->second) : find_password(line);
    if (found == kNowhere) return;
    hidden.insert(begin + found);
    add_names(line.substr(found), names);
    const std::size_t sequence = std::min(line.find("~LST"), line.find(kSequence));
    if (sequence < found) hidden.insert(begin + sequence + kSequence.size());
  });
  std::string result;
  result.reserve(text.size());
  bool goes_on = false;
  each_line(text, [&](std::size_t begin, std::string_view line) {
    const std::size_t first = std::min(line.find_first_not_of(" \t"), line.size());
    const auto definition = definition_start(line.substr(first));
    std::size_t from = kNowhere;
    if (definition && (names.contains(definition->name) || is_secret_name(definition->name))) {
      from = first + definition->value;
    } else if (goes_on) {
      from = first;
    }
    goes_on = from != kNowhere && line.ends_with('\\');
    const auto place = hidden.lower_bound(begin);
    if (place != hidden.end() && *place <= begin + line.size()) from = std::min(from, *place - begin);
    const bool hides = from != kNowhere && line.find_first_not_of(" \t", from) != std::string_view::npos;
    const std::size_t line_break = std::min(text.find('\n', begin), text.size() - 1) + 1;
    result += hides ? line.substr(0, from) : line;
    if (hides && from > 0 && !is_blank(line[from - 1]) && line[from - 1] != '=') result += ' ';
    if (hides) result += kHidden;
    result += text.substr(begin + line.size(), line_break - begin - line.size());
  });
  return result;
}

}  // namespace opshost::keepalived
