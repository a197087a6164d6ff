#include "bindings/ssh/config/tokens.hpp"

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/error.hpp"

namespace opshost::ssh {

namespace {

std::string sha1_digits(const std::string& text) {
  if (const auto digest = digest_bytes("sha1", text)) return to_hex(*digest);
  throw Error("ssh.system", "OpenSSL cannot compute SHA-1, which %C in ssh_config needs; check openssl.cnf");
}

std::string filled(std::string_view text, const ConfigTokens& tokens, bool variables) {
  const auto refuse = [&](const std::string& what) {
    return Error("ssh.config", describe(Value(std::string(text))) + " " + what);
  };
  std::string result;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (variables && text.substr(i).starts_with("${")) {
      const std::size_t end = text.find('}', i);
      if (end == std::string_view::npos) throw refuse("has a ${ without its }");
      const std::string name(text.substr(i + 2, end - i - 2));
      const char* value = std::getenv(name.c_str());
      if (value == nullptr) throw refuse("names the variable " + name + ", which is not set here");
      result += value;
      i = end;
    } else if (text[i] != '%') {
      result += text[i];
    } else if (++i == text.size()) {
      throw refuse("ends with a %; write %% for a literal %");
    } else if (text[i] == '%') {
      result += '%';
    } else if (const auto token = tokens.find(text[i]); token != tokens.end()) {
      result += token->second;
    } else {
      throw refuse("has %" + std::string(1, text[i]) + ", which is not a valid token here; write %% for a literal %");
    }
  }
  return result;
}

bool has_any(std::string_view text, std::string_view letters) {
  return text.find_first_of(letters) != std::string_view::npos;
}

bool has_control(std::string_view text) {
  return std::any_of(text.begin(), text.end(), [](unsigned char letter) { return std::iscntrl(letter) != 0; });
}

}  // namespace

ConfigTokens all_tokens(const TokenSource& source, const ThisMachine& machine) {
  const std::string& name = machine.name;
  return {{'C', sha1_digits(name + source.host + source.port + source.user + source.jump)},
          {'L', name.substr(0, name.find('.'))},
          {'d', machine.home},
          {'h', source.host},
          {'i', std::to_string(machine.uid)},
          {'j', source.jump},
          {'k', source.host_key_alias.empty() ? source.original_host : source.host_key_alias},
          {'l', name},
          {'n', source.original_host},
          {'p', source.port},
          {'r', source.user},
          {'u', machine.user}};
}

std::string with_tokens(std::string_view text, const ConfigTokens& tokens) { return filled(text, tokens, false); }

std::string with_variables(std::string_view text, const ConfigTokens& tokens) { return filled(text, tokens, true); }

std::string with_home(const std::string& path, const ThisMachine& machine) {
  if (!path.starts_with('~')) return path;
  const std::size_t end = std::min(path.find('/'), path.size());
  const std::string user = path.substr(1, end - 1);
  const auto home = user.empty() ? std::optional(machine.home) : machine.home_of(user);
  if (!home) {
    throw Error("ssh.config",
                describe(Value(path)) + " is in the home of " + user + ", and there is no such user here");
  }
  return *home + path.substr(end);
}

bool is_plain_host(std::string_view name) {
  return !name.starts_with('-') && !has_control(name) && !has_any(name, "'`\"$\\;&<>|(){}, ");
}

bool is_plain_user(std::string_view name) {
  return !name.starts_with('-') && !has_control(name) && !has_any(name, "'`\";&<>|(){}") && !name.contains(" -") &&
         !name.ends_with('\\');
}

}  // namespace opshost::ssh
