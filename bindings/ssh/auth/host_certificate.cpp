#include "bindings/ssh/auth/host_certificate.hpp"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include "bindings/net/byte_stream.hpp"
#include "bindings/net/failure.hpp"
#include "bindings/ssh/auth/private_key.hpp"
#include "bindings/ssh/auth/public_key.hpp"
#include "bindings/ssh/transport/identification.hpp"
#include "bindings/ssh/transport/library.hpp"
#include "bindings/ssh/transport/server_offer.hpp"
#include "bindings/ssh/transport/wire.hpp"
#include "host/runtime/base/text/output_text.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/wildcard.hpp"

namespace opshost::ssh {

namespace {

constexpr std::uint32_t kHostCertificate = 2;
constexpr std::size_t kShownPrincipals = 200;
/// Limit for the server's identification and its first two packets.
constexpr std::size_t kMostOfExchange = 256U * 1024U;

// Message numbers of RFC 4253 and RFC 5656.
constexpr std::uint8_t kExchangeOffer = 20;
constexpr std::uint8_t kExchangeStart = 30;
constexpr std::uint8_t kExchangeReply = 31;

/// Empty: one of the principals matches the name.
std::string principals_problem(std::string_view principals, const std::string& name) {
  std::string all;
  for (WireReader reader(principals); !reader.rest().empty() && reader.good();) {
    const std::string_view principal = reader.string();
    if (reader.good() && matches_wildcard(principal, name)) return {};
    all += (all.empty() ? "" : ", ") + std::string(principal);
  }
  if (all.empty()) return "its certificate names no host: sign it with ssh-keygen -h -n " + name;
  return "its certificate is for " + one_line(all, kShownPrincipals) + ", not for " + name;
}

/// The algorithms for certificates that the server offers and whose keys libssh2 can verify.
std::string certificate_algorithms(const Progress& progress, const std::string& type) {
  const std::string plain = host_key_preference({type}) + "," + host_key_preference({});
  std::string found;
  for (std::string_view rest = plain; !rest.empty();) {
    const std::string_view name = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(name.size() + 1, rest.size()));
    const std::string algorithm = std::string(name) + std::string(kCertificateSuffix);
    if (has_name(progress.host_keys, algorithm) && !has_name(found, algorithm)) {
      found += (found.empty() ? "" : ",") + algorithm;
    }
  }
  return found;
}

/// A packet without encryption (RFC 4253 6).
std::string clear_packet(const std::string& payload) {
  constexpr std::size_t kBlockSize = 8;
  const std::size_t padding = 2 * kBlockSize - (payload.size() + 5) % kBlockSize;
  return WireWriter().string(static_cast<char>(padding) + payload + std::string(padding, '\0')).take();
}

/// The public half of a new key, which is not used further.
std::string ephemeral_key(bool is_curve25519) {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      is_curve25519 ? EVP_PKEY_Q_keygen(nullptr, nullptr, "X25519")
                    : EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"),
      &EVP_PKEY_free);
  unsigned char* bytes = nullptr;
  const std::size_t size = key ? EVP_PKEY_get1_encoded_public_key(key.get(), &bytes) : 0;
  if (size == 0) throw Error("ssh.system", "OpenSSL cannot create a key");
  std::string encoded(bytes, bytes + size);
  OPENSSL_free(bytes);
  return encoded;
}

/// The two packets that make the server send its certificate; empty: no key exchange in common.
std::string certificate_request(const ServerOffer& offer, const std::string& algorithms) {
  constexpr std::size_t kCookieSize = 16;
  for (const std::string exchange : {"curve25519-sha256", "curve25519-sha256@libssh.org", "ecdh-sha2-nistp256"}) {
    if (!has_name(offer.key_exchanges, exchange)) continue;
    WireWriter lists;
    lists.string(exchange).string(algorithms).string(offer.ciphers).string(offer.ciphers);
    lists.string(offer.macs).string(offer.macs).string("none").string("none").string("").string("").byte(0).uint32(0);
    const std::string key = ephemeral_key(exchange.starts_with("curve25519"));
    return clear_packet(static_cast<char>(kExchangeOffer) + std::string(kCookieSize, '\0') + lists.take()) +
           clear_packet(WireWriter().byte(kExchangeStart).string(key).take());
  }
  return {};
}

/// The host key in the server's reply; nullopt: not received yet. `heard` has a complete offer.
std::optional<std::string> key_in_reply(std::string_view heard) {
  WireReader packets(heard.substr(heard.find('\n', find_identification(heard)) + 1));
  for (;;) {
    WireReader packet(packets.string());
    if (!packets.good()) return std::nullopt;
    packet.byte();  // length of the padding
    if (packet.byte() == kExchangeReply) return std::string(packet.string());
  }
}

/// Empty: no key exchange in common.
Awaitable<std::string> fetch_certificate(net::ByteStream& stream, std::string algorithms) {
  const std::string identification = "SSH-2.0-opshost\r\n";
  co_await net::write_all(stream, asio::buffer(identification));
  std::string heard;
  std::string request;
  std::array<char, 4096> buffer{};
  while (heard.size() < kMostOfExchange) {
    const std::size_t size = co_await net::read_some(stream, asio::buffer(buffer));
    if (size == 0) break;
    heard.append(buffer.data(), size);
    if (!request.empty()) {
      if (auto key = key_in_reply(heard)) co_return std::move(*key);
    } else if (const auto offer = server_offer(heard)) {
      request = certificate_request(*offer, algorithms);
      if (request.empty()) co_return request;
      co_await net::write_all(stream, asio::buffer(request));
    }
  }
  throw net::Failure(net::Obstacle::cut, "the server ended the key exchange");
}

}  // namespace

CertifiedKey check_host_certificate(std::string_view certificate, const Plan& plan, std::uint64_t now) {
  WireReader reader(certificate);
  std::string key = read_certified_key(reader);
  reader.uint64();  // serial number
  const std::uint32_t kind = reader.uint32();
  reader.string();  // key id
  const std::string_view principals = reader.string();
  const std::uint64_t valid_after = reader.uint64();
  const std::uint64_t valid_before = reader.uint64();
  const std::string_view critical_options = reader.string();
  reader.string();  // extensions
  reader.string();  // reserved
  const std::string authority(reader.string());
  const std::string_view signed_part = certificate.substr(0, certificate.size() - reader.rest().size());
  const std::string_view signature = reader.string();
  if (key.empty() || !reader.good() || !reader.rest().empty()) return {"", "", "its certificate is damaged"};

  const auto refused = [&authority](std::string why) { return CertifiedKey{"", authority, std::move(why)}; };
  if (!std::ranges::contains(plan.authorities, authority)) {
    return refused("its certificate is signed by " + fingerprint(authority) +
                   ", which is not a @cert-authority for it");
  }
  if (!is_signed_by(authority, signed_part, signature)) {
    return refused("the signature of its certificate is wrong, or made with SHA-1 or a FIDO key");
  }
  if (kind != kHostCertificate) return refused("its certificate is a user certificate: sign it with ssh-keygen -h");
  if (now < valid_after) return refused("its certificate is not valid yet: check the clock of this machine");
  if (now >= valid_before) return refused("its certificate has expired");
  if (!critical_options.empty())
    return refused("its certificate has critical options, which a host certificate must not have");
  const std::string problem = principals_problem(principals, lower_case(plan.principal));
  if (!problem.empty()) return refused(problem);
  return {std::move(key), authority, ""};
}

Awaitable<CertifiedKey> certified_key(Call& call, std::shared_ptr<net::Route> route, const Progress& progress,
                                      std::string type) {
  const Plan& plan = progress.plan;
  CertifiedKey none;
  std::string algorithms = certificate_algorithms(progress, type);
  if (algorithms.empty()) {
    none.problem = is_certificate_type(progress.host_keys)
                       ? "it has a certificate only for its RSA key, which " + library_name() + " cannot check"
                       : kNoCertificate;
    co_return none;
  }
  std::string certificate;
  std::optional<Error> failed;
  try {
    const auto stream = co_await route->open_tcp(call, plan.host, plan.port, plan.connect_timeout);
    const auto closing = net::close_on_stop(call, *stream);
    certificate = co_await fetch_certificate(*stream, std::move(algorithms));
  } catch (const net::Failure& failure) {
    failed = progress.failure("ssh.unreachable", "cannot fetch its certificate: " + failure.message()).retryable();
  }
  if (failed) throw Error(*failed);
  if (certificate.empty()) {
    none.problem = "fetching its certificate needs curve25519-sha256 or ecdh-sha2-nistp256 in its KexAlgorithms";
    co_return none;
  }
  co_return check_host_certificate(certificate, plan, static_cast<std::uint64_t>(std::time(nullptr)));
}

}  // namespace opshost::ssh
