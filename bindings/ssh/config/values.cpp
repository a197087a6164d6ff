#include "bindings/ssh/config/values.hpp"

#include <arpa/inet.h>
#include <netdb.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>

#include "bindings/ssh/config/line.hpp"
#include "bindings/ssh/config/wildcard.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::ssh {

namespace {

/// Removes "user@" from the front and returns the user.
std::optional<std::string> take_user(std::string_view& word) {
  const std::size_t at = word.rfind('@');
  if (at == std::string_view::npos) return std::nullopt;
  std::string user(word.substr(0, at));
  word.remove_prefix(at + 1);
  return user;
}

JumpHop jump_hop(std::string_view word) {
  const std::string shown = describe(Value(std::string(word)));
  if (word.starts_with("ssh://")) word.remove_prefix(6);
  if (word.ends_with('/')) word.remove_suffix(1);
  JumpHop hop;
  hop.user = take_user(word);
  const std::size_t colon = word.rfind(':');
  const bool has_port = colon != std::string_view::npos && (word.front() == '[' || word.find(':') == colon) &&
                        word.find(']', colon) == std::string_view::npos;
  if (has_port) {
    hop.port = port_of(std::string(word.substr(colon + 1)));
    if (!hop.port) throw Error("ssh.config", shown + " has no port after its colon");
    word = word.substr(0, colon);
  }
  if (word.starts_with('[') && word.ends_with(']')) word = word.substr(1, word.size() - 2);
  if (word.empty() || hop.user == "")
    throw Error("ssh.config", shown + " is not a valid host; expected USER@HOST:PORT");
  hop.host = std::string(word);
  return hop;
}

/// Parses the options of a ProxyCommand that runs ssh. nullopt: an option that opshost does not support.
class OtherSsh {
 public:
  explicit OtherSsh(std::vector<std::string> words) : words_(std::move(words)) {}

  std::optional<std::vector<JumpHop>> hops() {
    if (!take_options() || at_ + 1 != words_.size() || !forwards_) return std::nullopt;
    JumpHop last = jump_hop(words_[at_]);
    if (user_) last.user = user_;
    if (port_) last.port = port_;
    last.key = key_;
    last.config = config_;
    last.options = options_;
    hops_.push_back(std::move(last));
    return hops_;
  }

 private:
  bool take_options() {
    for (; at_ < words_.size() && words_[at_].starts_with('-'); ++at_) {
      const std::string word = words_[at_];
      for (std::size_t i = 1; i < word.size(); ++i) {
        // Skip options that affect neither target, user nor trust.
        if (std::string_view("AaCkNnqTtvXxY").contains(word[i])) continue;
        std::string value = word.substr(i + 1);
        if (value.empty() && at_ + 1 < words_.size()) value = words_[++at_];
        if (!take_option(word[i], value)) return false;
        break;
      }
    }
    return true;
  }

  bool take_option(char letter, const std::string& value) {
    switch (letter) {
      case 'W':
        forwards_ = value == "%h:%p" || value == "[%h]:%p";
        return forwards_;
      case 'l':
        user_ = value;
        return true;
      case 'p':
        port_ = port_of(value);
        return port_.has_value();
      case 'i':
        key_ = value;
        return true;
      case 'F':
        config_ = value;
        return true;
      case 'o':
        options_.push_back(value);
        return true;
      case 'J':
        hops_ = jump_hops(value);
        return true;
      default:
        return letter == 'e';  // the escape character (-e) has no effect here
    }
  }

  std::vector<std::string> words_;
  std::size_t at_ = 1;
  bool forwards_ = false;
  std::optional<std::string> user_;
  std::optional<std::uint16_t> port_;
  std::optional<std::string> key_;
  std::optional<std::string> config_;
  std::vector<std::string> options_;
  std::vector<JumpHop> hops_;
};

}  // namespace

std::optional<std::uint16_t> port_of(const std::string& text) {
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (error == std::errc() && end == text.data() + text.size()) return port == 0 ? std::nullopt : std::optional(port);
  servent entry{};
  servent* found = nullptr;
  std::array<char, 1024> buffer{};
  getservbyname_r(text.c_str(), "tcp", &entry, buffer.data(), buffer.size(), &found);
  if (found == nullptr) return std::nullopt;
  return ntohs(static_cast<std::uint16_t>(found->s_port));
}

std::optional<Duration> time_of(const std::string& text) {
  std::chrono::seconds sum{0};
  const char* at = text.data();
  const char* const end = at + text.size();
  if (at == end) return std::nullopt;
  while (at != end) {
    std::uint32_t value = 0;
    const auto [stop, error] = std::from_chars(at, end, value);
    if (error != std::errc()) return std::nullopt;
    constexpr std::string_view kUnits = "smhdw";
    constexpr std::array<std::int64_t, 5> kSeconds{1, 60, 3600, 86400, 604800};
    const char letter = stop == end ? 's' : static_cast<char>(std::tolower(static_cast<unsigned char>(*stop)));
    const std::size_t unit = kUnits.find(letter);
    if (unit == std::string_view::npos) return std::nullopt;
    sum += std::chrono::seconds(value * kSeconds.at(unit));
    at = stop == end ? stop : stop + 1;
  }
  return sum;
}

std::optional<bool> flag_of(const std::string& text) {
  const std::string word = lower_case(text);
  if (word == "yes" || word == "true") return true;
  if (word == "no" || word == "false") return false;
  return std::nullopt;
}

std::vector<JumpHop> jump_hops(std::string_view text) {
  std::vector<JumpHop> hops;
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(','));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    if (!word.empty()) hops.push_back(jump_hop(word));
  }
  return hops;
}

std::optional<std::vector<JumpHop>> jumps_of_command(std::string_view proxy_command) {
  // Special characters of the shell: the command is more than a list of words.
  if (proxy_command.find_first_of("$`;|&<>()*?#") != std::string_view::npos) return std::nullopt;
  ConfigLine line = read_config_line("ProxyCommand " + std::string(proxy_command));
  std::vector<std::string>& words = line.words;
  if (!words.empty() && words.front() == "exec") words.erase(words.begin());
  const bool is_ssh = !words.empty() && (words.front() == "ssh" || words.front().ends_with("/ssh"));
  if (line.open_quote || !is_ssh) return std::nullopt;
  try {
    return OtherSsh(std::move(words)).hops();
  } catch (const Error&) {  // an invalid -o option
    return std::nullopt;
  }
}

}  // namespace opshost::ssh
