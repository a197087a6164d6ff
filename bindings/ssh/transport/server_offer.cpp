#include "bindings/ssh/transport/server_offer.hpp"

#include <algorithm>
#include <vector>

#include "bindings/ssh/transport/identification.hpp"
#include "bindings/ssh/transport/library.hpp"
#include "bindings/ssh/transport/wire.hpp"

namespace opshost::ssh {

namespace {

std::vector<std::string> supported(const Session& session, int kind) {
  const char** names = nullptr;
  const int count = libssh2_session_supported_algs(session.raw(), kind, &names);
  std::vector<std::string> list;
  for (int i = 0; i < count; ++i) list.emplace_back(names[i]);
  if (count > 0) libssh2_free(session.raw(), static_cast<void*>(names));
  return list;
}

bool has_one_of(const std::string& offered, const std::vector<std::string>& ours) {
  return std::ranges::any_of(ours, [&offered](const std::string& name) { return has_name(offered, name); });
}

}  // namespace

std::optional<ServerOffer> server_offer(std::string_view first_bytes) {
  constexpr std::uint8_t kKeyExchangeInit = 20;
  constexpr std::size_t kCookie = 16;
  const std::size_t banner = find_identification(first_bytes);
  const std::size_t end = first_bytes.find('\n', banner);
  if (banner == std::string_view::npos || end == std::string_view::npos) return std::nullopt;
  WireReader reader(first_bytes.substr(end + 1));
  reader.uint32();  // length of the packet
  reader.byte();    // length of the padding
  if (reader.byte() != kKeyExchangeInit) return std::nullopt;
  reader.raw(kCookie);
  ServerOffer offer;
  offer.key_exchanges = reader.string();
  offer.host_keys = reader.string();
  offer.ciphers = reader.string();
  reader.string();  // the other direction; sshd offers the same
  offer.macs = reader.string();
  return reader.good() ? std::optional(offer) : std::nullopt;
}

std::string missing_agreement(const Session& session, const ServerOffer& offer) {
  struct Kind {
    int number;
    const char* name;
    const char* setting;
    const std::string& offered;
  };
  const std::array kinds{Kind{LIBSSH2_METHOD_KEX, "key exchanges", "KexAlgorithms", offer.key_exchanges},
                         Kind{LIBSSH2_METHOD_CRYPT_CS, "ciphers", "Ciphers", offer.ciphers},
                         Kind{LIBSSH2_METHOD_MAC_CS, "MACs", "MACs", offer.macs}};
  for (const Kind& kind : kinds) {
    const std::vector<std::string> ours = supported(session, kind.number);
    if (ours.empty() || has_one_of(kind.offered, ours)) continue;
    return std::string("it supports only the ") + kind.name + " " + kind.offered + ", and " + library_name() +
           " has none of them; add one to " + kind.setting + " in its sshd_config: " + ours.front();
  }
  return {};
}

}  // namespace opshost::ssh
