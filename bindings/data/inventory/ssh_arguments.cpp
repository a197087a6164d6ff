#include "bindings/data/inventory/ssh_arguments.hpp"

#include <algorithm>
#include <array>

#include "bindings/data/inventory/words.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::data::inventory {

namespace {

struct Flag {
  char letter;
  const char* option;  ///< "": left to the ssh binding; nullptr: not supported
};

/// Flags of ssh(1) with an argument, and the equivalent option of ssh_config.
constexpr std::array<Flag, 22> kWithWord{{{'B', "BindInterface"},
                                          {'b', "BindAddress"},
                                          {'c', "Ciphers"},
                                          {'D', ""},
                                          {'E', ""},
                                          {'e', ""},
                                          {'F', ""},
                                          {'I', "PKCS11Provider"},
                                          {'i', "IdentityFile"},
                                          {'J', "ProxyJump"},
                                          {'L', ""},
                                          {'l', "User"},
                                          {'m', "MACs"},
                                          {'O', ""},
                                          {'o', ""},
                                          {'P', "Tag"},
                                          {'p', "Port"},
                                          {'Q', ""},
                                          {'R', ""},
                                          {'S', ""},
                                          {'W', nullptr},
                                          {'w', ""}}};

/// Flags without an argument. The ssh binding follows or reports those that matter (lua/ansible_arguments.lua).
constexpr std::string_view kWithoutWord = "1246AaCfGgKkMNnqsTtVvXxYy";

/// These options take several words, so their quotes stay as they are.
bool is_of_environment(std::string_view option) { return option == "setenv" || option == "sendenv"; }

/// A template counts as one word, whatever blanks and quotes it contains.
std::string with_closed_templates(std::string_view text) {
  std::string closed;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t begin = std::min(text.find("{{", at), text.size());
    const std::size_t end = std::min(text.find("}}", begin), text.size());
    closed += text.substr(at, begin - at);
    for (const char c : text.substr(begin, end - begin)) {
      if (!std::string_view(" \t\"'\\").contains(c)) closed += c;
    }
    at = end;
    if (begin == text.size()) break;
  }
  return closed;
}

class ArgumentReader {
 public:
  explicit ArgumentReader(Words words) : words_(std::move(words)) {}

  SshArguments run() {
    result_.problem = words_.problem;
    while (next_ < words_.list.size() && result_.problem.empty()) {
      const std::string& word = words_.list[next_++].text;
      if (word.size() < 2 || word.front() != '-') {
        result_.problem = describe(Value(word)) + " is not an ssh option";
      } else {
        flags(word);
      }
    }
    return std::move(result_);
  }

 private:
  /// "-4qp2222": letters; the last one may take an argument.
  void flags(const std::string& word) {
    for (std::size_t i = 1; i < word.size() && result_.problem.empty(); ++i) {
      const auto* flag =
          std::find_if(kWithWord.begin(), kWithWord.end(), [&](const Flag& one) { return one.letter == word[i]; });
      if (flag != kWithWord.end()) return with_word(*flag, word.substr(i + 1));
      if (word[i] == '4') add("AddressFamily", "inet");
      if (word[i] == '6') add("AddressFamily", "inet6");
      if (!kWithoutWord.contains(word[i])) {
        result_.problem = "ssh has no option -" + std::string(1, word[i]);
      }
    }
  }

  void with_word(const Flag& flag, std::string value) {
    const std::string name = std::string("-") + flag.letter;
    if (value.empty() && next_ == words_.list.size()) {
      result_.problem = "missing value after " + name;
      return;
    }
    if (value.empty()) value = words_.list[next_++].text;
    if (flag.option == nullptr) {
      result_.problem = name + " " + value + " is not supported here; set the route with `via`, or in ~/.ssh/config";
    } else if (flag.letter == 'F') {
      result_.config = value;  // unlike with -o, the last one wins
    } else if (flag.letter == 'o') {
      add_option(value);
    } else if (*flag.option != '\0') {
      add(flag.option, value);
    }
  }

  /// "ProxyJump=gw", "ProxyJump gw", "ProxyJump = gw".
  void add_option(std::string_view text) {
    constexpr std::string_view kBlanks = " \t";
    text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
    const std::size_t end = std::min(text.find_first_of("= \t"), text.size());
    std::size_t begin = std::min(text.find_first_not_of(kBlanks, end), text.size());
    if (begin < text.size() && text[begin] == '=')
      begin = std::min(text.find_first_not_of(kBlanks, begin + 1), text.size());
    if (end == 0 || begin == text.size()) {
      result_.problem = describe(Value(std::string(text))) + " is not an ssh option; expected NAME=VALUE";
    } else {
      add(text.substr(0, end), text.substr(begin));
    }
  }

  void add(std::string_view name, std::string_view value) {
    SshOption option{.written = std::string(name), .name = std::string(name), .value = std::string(value)};
    std::transform(option.name.begin(), option.name.end(), option.name.begin(),
                   [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
    const bool is_quoted = value.size() >= 2 && value.front() == '"' && value.find('"', 1) == value.size() - 1;
    if (is_quoted && !is_of_environment(option.name)) option.value = option.value.substr(1, value.size() - 2);
    result_.options.push_back(std::move(option));
  }

  Words words_;
  std::size_t next_ = 0;
  SshArguments result_;
};

}  // namespace

SshArguments read_ssh_arguments(std::string_view arguments) {
  return ArgumentReader(split_words(with_closed_templates(arguments), Comments::are_text)).run();
}

std::string SshOption::text() const {
  // A command is the rest of the line, quotes included.
  const bool has_quotes = name != "proxycommand" && !is_of_environment(name) &&
                          value.find_first_of(" \t") != std::string::npos && !value.contains('"');
  return written + "=" + (has_quotes ? '"' + value + '"' : value);
}

bool is_template(std::string_view text) { return text.contains("{{") || text.contains("{%"); }

}  // namespace opshost::data::inventory
