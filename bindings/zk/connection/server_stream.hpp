#pragma once
// A connection to one server, with TLS if that is asked for. Debian's client library has no TLS.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "bindings/net/tls/tls.hpp"
#include "bindings/zk/connection/hosts.hpp"
#include "bindings/zk/records.hpp"

namespace opshost::zk {

struct TlsSettings {
  std::shared_ptr<const net::TlsContext> context{};  ///< nullptr: no TLS
  std::optional<std::string> server_name{};
};

/// nullopt for `false`, too.
std::optional<TlsOptions> tls_options_of(const std::optional<Tls>& tls);

/// Reads the files. Throws zk.tls.
Awaitable<TlsSettings> load_tls(Call& call, std::optional<Tls> tls, std::string target);

class ServerStream final : public net::ByteStream {
 public:
  /// Throws net::Failure, zk.tls, or an error of the route.
  static Awaitable<std::unique_ptr<ServerStream>> open(Call& call, std::shared_ptr<net::Route> route, HostPort server,
                                                       TlsSettings tls, Duration connect_timeout);
  ServerStream(std::unique_ptr<net::ByteStream> inner, TlsSettings tls, std::string name);

  /// Throws zk.tls if a TLS alert has ended the last read. Servers reject a client certificate only after the
  /// handshake.
  void throw_if_tls_failed() const;
  /// For the stream of a session: close() first tells the server to end the session, if `*wanted` is true by then.
  void end_session_at_close(std::shared_ptr<const bool> wanted) { ends_session_ = std::move(wanted); }

  asio::any_io_executor executor() override { return inner_->executor(); }
  void read_some(asio::mutable_buffer into, Done done) override;
  void write_some(asio::const_buffer from, Done done) override;
  void end_writing() override { inner_->end_writing(); }
  void close() noexcept override;

 private:
  struct Progress;

  std::unique_ptr<net::ByteStream> inner_;
  TlsSettings tls_;
  std::string name_;
  std::shared_ptr<Progress> progress_;  ///< shared with the operations in flight, which may outlive the stream
  std::shared_ptr<const bool> ends_session_;
};

}  // namespace opshost::zk
