#include "bindings/net/no_proxy.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <string_view>

#include "host/runtime/base/text/text.hpp"

namespace opshost::net {

namespace {

/// IPv4 addresses are mapped to IPv6 (::ffff:10.1.2.3).
using AddressBytes = std::array<unsigned char, 16>;
constexpr unsigned kAddressBits = 128;
constexpr unsigned kMappedPrefixBits = 96;

std::string_view without_brackets(std::string_view text) {
  return text.starts_with('[') && text.ends_with(']') ? text.substr(1, text.size() - 2) : text;
}

bool is_ipv6_text(std::string_view text) { return text.contains(':'); }

std::optional<AddressBytes> address_bytes(std::string_view text) {
  const std::string full = (is_ipv6_text(text) ? "" : "::ffff:") + std::string(without_brackets(text));
  AddressBytes bytes{};
  const bool has_form = text.find_first_of(".:") != std::string_view::npos;
  if (!has_form || inet_pton(AF_INET6, full.c_str(), bytes.data()) != 1) return std::nullopt;
  return bytes;
}

std::optional<unsigned> whole_number(std::string_view text) {
  unsigned number = 0;
  const char* end = text.data() + text.size();
  const auto [stop, problem] = std::from_chars(text.data(), end, number);
  if (problem != std::errc() || stop != end) return std::nullopt;
  return number;
}

bool is_in_network(const AddressBytes& address, std::string_view base, std::string_view length) {
  const auto network = address_bytes(base);
  const auto given = whole_number(length);
  if (!network || !given || *given > kAddressBits) return false;
  const unsigned bits = *given + (is_ipv6_text(base) ? 0 : kMappedPrefixBits);
  if (bits > kAddressBits) return false;
  for (unsigned bit = 0; bit < bits; ++bit) {
    const auto difference = static_cast<unsigned>(address.at(bit / 8) ^ network->at(bit / 8));
    if ((difference & (0x80U >> (bit % 8))) != 0) return false;
  }
  return true;
}

bool is_in_domain(std::string_view host, std::string_view domain) {
  if (domain.starts_with("*.")) domain.remove_prefix(1);
  if (domain.starts_with('.')) domain.remove_prefix(1);
  if (domain.ends_with('.')) domain.remove_suffix(1);
  if (host.ends_with('.')) host.remove_suffix(1);
  if (domain.empty() || !host.ends_with(domain)) return false;
  return host.size() == domain.size() || host[host.size() - domain.size() - 1] == '.';
}

bool entry_has(std::string_view entry, std::string_view host, std::uint16_t port) {
  if (entry == "*") return true;
  const auto address = address_bytes(host);
  if (const auto slash = entry.find('/'); slash != std::string_view::npos)
    return address && is_in_network(*address, entry.substr(0, slash), entry.substr(slash + 1));
  const auto colon = entry.rfind(':');
  if (colon != std::string_view::npos && (colon == entry.find(':') || entry[colon - 1] == ']')) {
    if (whole_number(entry.substr(colon + 1)) != port) return false;
    entry = entry.substr(0, colon);
  }
  return address ? address == address_bytes(entry) : is_in_domain(host, entry);
}

}  // namespace

bool bypasses_proxy(const std::string& list, const std::string& host, std::uint16_t port) {
  const std::string entries = lower_case(list);
  const std::string name = lower_case(host);
  for (std::string_view rest = entries; !rest.empty();) {
    const auto entry = rest.substr(0, rest.find_first_of(", \t\n"));
    if (!entry.empty() && entry_has(entry, name, port)) return true;
    rest.remove_prefix(std::min(rest.size(), entry.size() + 1));
  }
  return false;
}

}  // namespace opshost::net
