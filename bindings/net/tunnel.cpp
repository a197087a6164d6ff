#include "bindings/net/tunnel.hpp"

#include <array>
#include <boost/asio/ip/address.hpp>

#include "bindings/net/failure.hpp"
#include "bindings/net/http/parser.hpp"
#include "host/runtime/base/text/base64.hpp"

namespace opshost::net {

namespace {

std::string address_text(const std::string& host, std::uint16_t port) {
  return (host.contains(':') ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

[[noreturn]] void refuse(const Proxy& proxy, const std::string& wanted, const std::string& why) {
  throw Failure(Obstacle::refused, "the proxy " + proxy.name + " refuses the connection to " + wanted + ": " + why);
}

Awaitable<void> open_http_tunnel(ByteStream& stream, const Proxy& proxy, std::string wanted) {
  constexpr std::size_t kLongestAnswer = 64U << 10U;
  std::string request = "CONNECT " + wanted + " HTTP/1.1\r\nHost: " + wanted + "\r\n";
  if (!proxy.login.empty()) request += "Proxy-Authorization: Basic " + base64_encoded(proxy.login) + "\r\n";
  request += "\r\n";
  co_await write_all(stream, asio::buffer(request));
  // Reads byte by byte: everything after the answer belongs to the tunnel.
  std::string answer;
  while (!answer.ends_with("\r\n\r\n") && answer.size() < kLongestAnswer) {
    char byte = 0;
    if (co_await read_some(stream, asio::buffer(&byte, 1)) == 0) break;
    answer += byte;
  }
  HttpParser parser(true);
  std::string nothing;
  parser.feed(answer, nothing);
  if (parser.stage() == HttpParser::Stage::head || parser.head().status / 100 != 2) {
    refuse(proxy, wanted, describe(Value(answer.substr(0, answer.find('\r')))));
  }
}

// SOCKS 5: RFC 1928, the login RFC 1929 -------------------------------------------------------------------------------

constexpr char kVersion = 5;
constexpr char kNoLogin = 0;
constexpr char kWithPassword = 2;

char byte_of(std::size_t number) { return static_cast<char>(static_cast<unsigned char>(number)); }

Awaitable<std::string> read_exactly(ByteStream& stream, std::size_t count) {
  std::string bytes(count, '\0');
  for (std::size_t read = 0; read < count;) {
    const auto more = co_await read_some(stream, asio::buffer(&bytes[read], count - read));
    if (more == 0) throw Failure(Obstacle::cut, "the proxy closed the connection in the middle of its answer");
    read += more;
  }
  co_return bytes;
}

std::string length_and(std::string_view text) { return byte_of(text.size()) + std::string(text); }

std::string socks_address(const std::string& host, std::uint16_t port) {
  boost::system::error_code is_name;
  const auto address = asio::ip::make_address(host, is_name);
  std::string text;
  if (is_name) {
    text = byte_of(3) + length_and(host);
  } else if (address.is_v4()) {
    const auto bytes = address.to_v4().to_bytes();
    text = byte_of(1) + std::string(bytes.begin(), bytes.end());
  } else {
    const auto bytes = address.to_v6().to_bytes();
    text = byte_of(4) + std::string(bytes.begin(), bytes.end());
  }
  text += byte_of(port >> 8U);
  return text + byte_of(port & 255U);
}

std::string socks_refusal(char code) {
  constexpr std::array<const char*, 9> kWords{"",
                                              "general failure",
                                              "its rules do not allow it",
                                              "the network is unreachable",
                                              "the host is unreachable",
                                              "connection refused",
                                              "the time to live has expired",
                                              "it does not know the command",
                                              "it does not know the kind of address"};
  const auto number = static_cast<unsigned char>(code);
  return number < kWords.size() ? kWords[number] : "code " + std::to_string(number);
}

Awaitable<void> log_in(ByteStream& stream, const Proxy& proxy, std::string wanted) {
  const auto colon = proxy.login.find(':');
  const auto name = std::string_view(proxy.login).substr(0, colon);
  const auto password =
      colon == std::string::npos ? std::string_view() : std::string_view(proxy.login).substr(colon + 1);
  if (name.size() > 255 || password.size() > 255) refuse(proxy, wanted, "the login is longer than 255 bytes");
  const std::string login = byte_of(1) + length_and(name) + length_and(password);
  co_await write_all(stream, asio::buffer(login));
  const auto answer = co_await read_exactly(stream, 2);
  if (answer[1] != 0) refuse(proxy, wanted, "it does not accept the login");
}

Awaitable<void> open_socks_tunnel(ByteStream& stream, const Proxy& proxy, std::string host, std::uint16_t port) {
  const std::string wanted = address_text(host, port);
  if (host.size() > 255) refuse(proxy, wanted, "the name is longer than 255 bytes");
  std::string greeting{kVersion, 1, kNoLogin};
  if (!proxy.login.empty()) greeting = {kVersion, 2, kNoLogin, kWithPassword};
  co_await write_all(stream, asio::buffer(greeting));
  const auto method = co_await read_exactly(stream, 2);
  if (method[0] != kVersion) refuse(proxy, wanted, "it does not speak SOCKS 5");
  if (method[1] == kWithPassword && !proxy.login.empty()) {
    co_await log_in(stream, proxy, wanted);
  } else if (method[1] != kNoLogin) {
    refuse(proxy, wanted,
           proxy.login.empty() ? "it requires authentication" : "it does not support password authentication");
  }
  const std::string request = std::string{kVersion, 1, 0} + socks_address(host, port);
  co_await write_all(stream, asio::buffer(request));
  const auto answer = co_await read_exactly(stream, 2);
  if (answer[1] != 0) refuse(proxy, wanted, socks_refusal(answer[1]));
  // The rest: a reserved byte, and the proxy's own address and port.
  const auto kind = co_await read_exactly(stream, 3);
  const std::size_t address = kind[1] == 1 ? 4 : kind[1] == 4 ? 16 : static_cast<unsigned char>(kind[2]) + 1U;
  co_await read_exactly(stream, address - 1 + 2);
}

}  // namespace

Awaitable<void> open_tunnel(Call& call, ByteStream& stream, const Proxy& proxy, const std::string& host,
                            std::uint16_t port) {
  const auto reaction = close_on_stop(call, stream);
  if (proxy.kind == Proxy::Kind::socks5) {
    co_await open_socks_tunnel(stream, proxy, host, port);
  } else {
    co_await open_http_tunnel(stream, proxy, address_text(host, port));
  }
}

}  // namespace opshost::net
