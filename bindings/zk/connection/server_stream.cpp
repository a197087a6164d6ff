#include "bindings/zk/connection/server_stream.hpp"

#include <array>
#include <string_view>

#include "bindings/net/call_with_timeout.hpp"
#include "bindings/net/failure.hpp"

namespace opshost::zk {

struct ServerStream::Progress {
  net::ErrorCode read_error{};
  bool is_writing = false;
  /// A request is its size in four bytes, then its body.
  unsigned size_bytes = 0;
  std::uint32_t body_left = 0;

  void count_written(std::string_view bytes) {
    while (!bytes.empty()) {
      if (size_bytes < 4) {
        body_left = body_left << 8U | static_cast<unsigned char>(bytes.front());
        ++size_bytes;
        bytes.remove_prefix(1);
      } else {
        const auto taken = static_cast<std::uint32_t>(std::min<std::size_t>(body_left, bytes.size()));
        body_left -= taken;
        bytes.remove_prefix(taken);
      }
      if (size_bytes == 4 && body_left == 0) size_bytes = 0;
    }
  }
};

std::optional<TlsOptions> tls_options_of(const std::optional<Tls>& tls) {
  if (!tls) return std::nullopt;
  if (const auto* wanted = std::get_if<bool>(&*tls)) return *wanted ? std::optional(TlsOptions{}) : std::nullopt;
  const auto& options = std::get<TlsOptions>(*tls);
  if (options.key && !options.cert) throw Error("usage.argument", "`tls` has a `key` without its `cert`");
  return options;
}

Awaitable<TlsSettings> load_tls(Call& call, std::optional<Tls> tls, std::string target) {
  const auto options = tls_options_of(tls);
  TlsSettings settings;
  if (!options) co_return settings;
  net::TlsFiles files;
  files.ca = options->ca.value_or("");
  files.certificate = options->cert.value_or("");
  files.key = options->key.value_or("");
  files.verify = options->verify;
  settings.server_name = options->server_name;
  try {
    settings.context = co_await net::TlsContext::load(call, files);
  } catch (const Error& error) {
    if (error.code() != "net.tls_file") throw;
    throw Error("zk.tls", error.message()).on(target);
  }
  co_return settings;
}

Awaitable<std::unique_ptr<ServerStream>> ServerStream::open(Call& call, std::shared_ptr<net::Route> route,
                                                            HostPort server, TlsSettings tls,
                                                            Duration connect_timeout) {
  auto stream = co_await route->open_tcp(call, server.host, server.port, connect_timeout);
  const std::string name = tls.server_name.value_or(server.host);
  if (tls.context) {
    const net::CallWithTimeout handshake(call, connect_timeout);
    try {
      stream = co_await net::start_tls(handshake.call(), std::move(stream), tls.context, name);
    } catch (const net::TlsFailure& failure) {
      throw Error("zk.tls", failure.message()).on(text_of(server));
    } catch (const net::Failure& failure) {
      if (call.stop().stopped()) throw;
      if (!handshake.is_over()) {
        throw net::Failure(failure.obstacle(), failure.message() + ", as a port without TLS does");
      }
      throw net::Failure(net::Obstacle::silent, text_of(server) + " did not finish the TLS handshake within " +
                                                    format_duration(connect_timeout));
    }
  }
  co_return std::make_unique<ServerStream>(std::move(stream), std::move(tls), text_of(server));
}

ServerStream::ServerStream(std::unique_ptr<net::ByteStream> inner, TlsSettings tls, std::string name)
    : inner_(std::move(inner)), tls_(std::move(tls)), name_(std::move(name)), progress_(std::make_shared<Progress>()) {}

void ServerStream::throw_if_tls_failed() const {
  if (!tls_.context) return;
  const auto failure = net::tls_failure(progress_->read_error, *tls_.context, name_);
  if (failure) throw Error("zk.tls", failure->message()).on(name_);
}

void ServerStream::read_some(asio::mutable_buffer into, Done done) {
  inner_->read_some(into, [progress = progress_, done = std::move(done)](net::ErrorCode error, std::size_t bytes) {
    progress->read_error = error;
    done(error, bytes);
  });
}

void ServerStream::write_some(asio::const_buffer from, Done done) {
  progress_->is_writing = true;
  inner_->write_some(from,
                     [progress = progress_, from, done = std::move(done)](net::ErrorCode error, std::size_t bytes) {
                       progress->is_writing = static_cast<bool>(error);
                       if (!error) progress->count_written({static_cast<const char*>(from.data()), bytes});
                       done(error, bytes);
                     });
}

// The relay ends with the session, so it cannot forward the last request of the library. Without that request,
// ephemeral nodes would stay until the session expires. A socket takes a few bytes at once, without a turn of the loop.
void ServerStream::close() noexcept {
  static constexpr std::array<unsigned char, 12> kCloseRequest = {0, 0, 0, 8, 0, 0, 0, 1, 0xff, 0xff, 0xff, 0xf5};
  const auto ends = std::exchange(ends_session_, nullptr);
  if (ends && *ends && !progress_->is_writing && progress_->size_bytes == 0) {
    inner_->write_some(asio::buffer(kCloseRequest), [](net::ErrorCode, std::size_t) {});
  }
  inner_->close();
}

}  // namespace opshost::zk
