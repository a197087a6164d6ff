#include "bindings/docker/container/ports.hpp"

#include <arpa/inet.h>

#include <charconv>
#include <optional>

#include "host/runtime/base/error.hpp"

namespace opshost::docker {

namespace {

struct PortRange {
  std::uint16_t first = 0;
  std::uint16_t last = 0;
};

std::optional<std::uint16_t> port_number(std::string_view text) {
  std::uint16_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

/// Parses "80" or "80-82".
std::optional<PortRange> port_range(std::string_view text) {
  const auto dash = text.find('-');
  const auto first = port_number(text.substr(0, dash));
  const auto last = dash == std::string_view::npos ? first : port_number(text.substr(dash + 1));
  if (!first || !last || *last < *first) return std::nullopt;
  return PortRange{*first, *last};
}

bool is_ip_address(const std::string& text) {
  in6_addr address{};
  return inet_pton(AF_INET, text.c_str(), &address) == 1 || inet_pton(AF_INET6, text.c_str(), &address) == 1;
}

/// `published`: "127.0.0.1:80", "[::1]:80" or "80".
void add_bindings(ValueMap& bindings, const std::string& port, const std::string& published) {
  const auto refusal = [&](const std::string& why) {
    return Error("usage.argument", "ports[" + describe(Value(port)) + "] = " + describe(Value(published)) + ": " + why);
  };
  const auto colon = published.rfind(':');
  std::string ip = colon == std::string::npos ? "" : published.substr(0, colon);
  if (ip.starts_with('[') && ip.ends_with(']')) ip = ip.substr(1, ip.size() - 2);
  // An engine publishes the port on all addresses if it cannot parse this one.
  if (!ip.empty() && !is_ip_address(ip))
    throw refusal(describe(Value(ip)) + " is not an IP address; write it like \"127.0.0.1:8080\"");
  const auto add = [&](std::string inner, const std::string& outer) {
    ValueMap binding{{"HostPort", outer}};
    if (colon != std::string::npos) binding.emplace(binding.begin(), "HostIp", ip);
    bindings.emplace_back(std::move(inner), ValueList{Value(std::move(binding))});
  };
  const std::string host_ports = published.substr(colon + 1);
  const auto slash = std::min(port.find('/'), port.size());
  const auto inner = port_range(port.substr(0, slash));
  if (!inner) throw refusal("the container's port has to look like \"80/tcp\" or \"80-82/udp\"");
  if (inner->first == inner->last) {
    add(std::to_string(inner->first) + port.substr(slash), host_ports);
    return;
  }
  const auto outer = port_range(host_ports);
  if (!host_ports.empty() && (!outer || outer->last - outer->first != inner->last - inner->first))
    throw refusal("both ranges have to have the same number of ports");
  for (int i = 0; i <= inner->last - inner->first; ++i)
    add(std::to_string(inner->first + i) + port.substr(slash), outer ? std::to_string(outer->first + i) : "");
}

}  // namespace

ValueMap port_bindings(const std::map<std::string, std::string>& ports) {
  ValueMap bindings;
  for (const auto& [port, published] : ports) add_bindings(bindings, port, published);
  return bindings;
}

}  // namespace opshost::docker
