#include "bindings/ssh/auth/known_hosts.hpp"

#include <algorithm>

#include "bindings/ssh/config/wildcard.hpp"
#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/text_encoding.hpp"

#include "host/runtime/base/text/base64.hpp"

namespace opshost::ssh {

namespace {

std::string_view next_word(std::string_view& line) {
  // Not find_first_of, which calls memchr for each letter of a key.
  const auto is_blank = [](char letter) { return letter == ' ' || letter == '\t' || letter == '\r'; };
  const auto* const begin = std::find_if_not(line.begin(), line.end(), is_blank);
  const auto* const end = std::find_if(begin, line.end(), is_blank);
  line = {end, line.end()};
  return {begin, end};
}

/// "|1|salt|hash": HMAC-SHA1 of the name with the salt as the key.
bool is_hash_of(std::string_view entry, const std::string& name) {
  entry.remove_prefix(3);
  const std::size_t bar = entry.find('|');
  if (bar == std::string_view::npos) return false;
  const std::string salt = base64_decoded(entry.substr(0, bar)).value_or("");
  const std::string wanted = base64_decoded(entry.substr(bar + 1)).value_or("");
  if (salt.empty()) return false;
  const auto digest = hmac_bytes("sha1", salt, name);
  if (!digest) {
    // "No match" would make a known host a new one, whose key may be accepted.
    throw Error("ssh.system",
                "OpenSSL cannot compute HMAC-SHA1, which hashed names in known_hosts need; check openssl.cnf");
  }
  return wanted == *digest;
}

bool names_host(std::string_view names, const std::string& name) {
  if (names.starts_with("|1|")) return is_hash_of(names, name);
  return matches_host_list(names, name);
}

}  // namespace

KnownHosts KnownHosts::parse(std::string text, const std::string& file) {
  if (const auto problem = decode_text(text, OtherBytes::keep)) {
    throw Error("ssh.known_hosts", place_text(file, problem->place) + ": " + problem->text);
  }
  KnownHosts hosts;
  std::string_view lines = text;
  for (int number = 1; !lines.empty(); ++number) {
    const std::size_t end = std::min(lines.find('\n'), lines.size());
    const std::string_view whole = lines.substr(0, end);
    std::string_view line = whole;
    lines.remove_prefix(std::min(end + 1, lines.size()));
    std::string_view names = next_word(line);
    if (names.empty() || names.front() == '#') continue;
    const bool revoked = names == "@revoked";
    const bool authority = names == "@cert-authority";
    if (names.front() == '@' && !revoked && !authority) continue;
    if (revoked || authority) names = next_word(line);
    const std::string_view type = next_word(line);
    std::string key = base64_decoded(next_word(line)).value_or("");
    const std::string place = file + ":" + std::to_string(number) + ": ";
    if (names.empty() || key.empty() || key_type(key) != type) {
      const std::size_t blank = find_false_blank(whole);
      if (blank == std::string_view::npos) continue;
      // The invisible blank may be inside the part that was read as names.
      names = names.substr(0, find_false_blank(names));
      hosts.notes_.push_back({std::string(names), place + false_blank_problem(whole.substr(blank))});
    } else if (authority) {
      hosts.authorities_.push_back({std::string(names), {std::string(type), std::move(key), false, file, number}});
    } else {
      hosts.add({std::string(names), {std::string(type), std::move(key), revoked, file, number}});
    }
  }
  return hosts;
}

void KnownHosts::add(Entry entry) {
  const std::size_t index = entries_.size();
  const std::string names = lower_case(entry.names);
  entries_.push_back(std::move(entry));
  if (names.starts_with("|1|") || names.find_first_of("*?!") != std::string::npos) {
    others_.push_back(index);
    return;
  }
  for (std::string_view rest = names; !rest.empty();) {
    const std::string_view name = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(name.size() + 1, rest.size()));
    std::vector<std::size_t>& same = named_[std::string(name)];
    if (same.empty() || same.back() != index) same.push_back(index);
  }
}

std::vector<KnownKey> KnownHosts::keys_of(const std::string& name) const {
  const std::string wanted = lower_case(name);
  std::vector<std::size_t> found;
  if (const auto named = named_.find(wanted); named != named_.end()) found = named->second;
  for (const std::size_t index : others_) {
    if (names_host(entries_[index].names, wanted)) found.push_back(index);
  }
  std::sort(found.begin(), found.end());
  std::vector<KnownKey> keys;
  for (const std::size_t index : found) keys.push_back(entries_[index].key);
  return keys;
}

std::vector<std::string> KnownHosts::authorities_of(const std::string& name) const {
  const std::string wanted = lower_case(name);
  std::vector<std::string> keys;
  for (const Entry& entry : authorities_) {
    if (names_host(entry.names, wanted)) keys.push_back(entry.key.key);
  }
  return keys;
}

std::vector<std::string> KnownHosts::notes_of(const std::string& name) const {
  const std::string wanted = lower_case(name);
  std::vector<std::string> notes;
  for (const Note& note : notes_) {
    if (names_host(note.names, wanted)) notes.push_back(note.text);
  }
  return notes;
}

std::string known_name(const std::string& host, int port) {
  return port == 22 ? host : "[" + host + "]:" + std::to_string(port);
}

std::string known_line(const std::string& name, std::string_view public_key) {
  return name + " " + key_type(public_key) + " " + base64_encoded(public_key) + "\n";
}

}  // namespace opshost::ssh
