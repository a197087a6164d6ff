#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "bindings/ssh/transport/local_program.hpp"
#include "bindings/ssh/transport/transport.hpp"

namespace opshost::ssh {

namespace {

class SocketTransport final : public Transport, public std::enable_shared_from_this<SocketTransport> {
 public:
  SocketTransport(const asio::any_io_executor& executor, Descriptor socket, std::shared_ptr<LocalProgram> program)
      : socket_(executor, socket.release()), program_(std::move(program)) {
    const int yes = 1;
    setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  }

  std::ptrdiff_t receive(std::span<char> buffer) override {
    if (ahead_size_ > ahead_used_) return take_ahead(buffer);
    if (!socket_.is_open()) return -ENOTCONN;
    // libssh2 reads the identification line byte by byte.
    if (buffer.size() > 1) return receive_into(buffer);
    const std::ptrdiff_t size = receive_into(ahead_);
    if (size <= 0) return size;
    ahead_used_ = 0;
    ahead_size_ = static_cast<std::size_t>(size);
    return take_ahead(buffer);
  }

  std::ptrdiff_t send(std::span<const char> bytes) override {
    if (!socket_.is_open()) return -ENOTCONN;
    std::size_t sent = 0;
    if (unsent() == 0) {
      const auto size = ::send(socket_.native_handle(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (size < 0 && errno != EAGAIN && errno != EINTR) return -errno;
      sent = size < 0 ? 0 : static_cast<std::size_t>(size);
    }
    if (sent < bytes.size()) {
      unsent_.append(bytes.data() + sent, bytes.size() - sent);
      watch_writable();
    }
    return static_cast<std::ptrdiff_t>(bytes.size());
  }

  void watch() override {
    if (watching_ || !socket_.is_open()) return;
    watching_ = true;
    auto told = [weak = weak_from_this()](const boost::system::error_code& error) {
      const auto self = weak.lock();
      if (!self || error) return;
      self->watching_ = false;
      self->is_empty_ = false;
      self->tell();
    };
    if (ahead_size_ > ahead_used_) {
      asio::post(socket_.get_executor(), [told] { told({}); });
    } else {
      socket_.async_wait(asio::posix::stream_descriptor::wait_read, std::move(told));
    }
  }

  [[nodiscard]] std::size_t unsent() const override { return unsent_.size() - gone_; }

  [[nodiscard]] bool at_end() override {
    if (!socket_.is_open()) return true;
    char byte = 0;
    const auto size = recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    return size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR);
  }

  [[nodiscard]] bool peer_has_closed() override {
    pollfd asked{.fd = socket_.native_handle(), .events = POLLRDHUP, .revents = 0};
    return !socket_.is_open() || poll(&asked, 1, 0) > 0;
  }

  void close() override {
    boost::system::error_code ignored;
    socket_.close(ignored);
    forget_unsent();
    if (program_) program_->end();
  }

  [[nodiscard]] std::string last_report() override { return program_ ? program_->last_output() : std::string(); }

 private:
  std::ptrdiff_t receive_into(std::span<char> buffer) {
    // The last read took everything: the loop reports when there is more.
    if (is_empty_) return -EAGAIN;
    // TCP_QUICKACK: without it the server's answer would wait up to 40 ms for our delayed acknowledgement. The kernel
    // resets it after each answer. In the middle of many bytes it changes nothing.
    const int yes = 1;
    if (!has_more_) setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_QUICKACK, &yes, sizeof yes);
    const auto size = recv(socket_.native_handle(), buffer.data(), buffer.size(), 0);
    const int failed = size < 0 ? errno : 0;
    has_more_ = size == static_cast<std::ptrdiff_t>(buffer.size());
    is_empty_ = (size > 0 && !has_more_) || failed == EAGAIN;
    if (size >= 0) return size;
    return failed == EINTR ? -EAGAIN : -failed;
  }

  std::ptrdiff_t take_ahead(std::span<char> buffer) {
    const std::size_t size = std::min(buffer.size(), ahead_size_ - ahead_used_);
    std::memcpy(buffer.data(), ahead_.data() + ahead_used_, size);
    ahead_used_ += size;
    return static_cast<std::ptrdiff_t>(size);
  }

  void watch_writable() {
    if (watching_writable_) return;
    watching_writable_ = true;
    socket_.async_wait(asio::posix::stream_descriptor::wait_write,
                       [weak = weak_from_this()](const boost::system::error_code& error) {
                         const auto self = weak.lock();
                         if (!self || error) return;
                         self->watching_writable_ = false;
                         self->send_rest();
                       });
  }

  void send_rest() {
    const auto size = ::send(socket_.native_handle(), unsent_.data() + gone_, unsent(), MSG_NOSIGNAL);
    if (size < 0 && errno != EAGAIN && errno != EINTR) {
      forget_unsent();  // the next receive returns the error
    } else if (size > 0) {
      gone_ += static_cast<std::size_t>(size);
      if (gone_ >= unsent()) unsent_.erase(0, std::exchange(gone_, 0));
    }
    if (unsent() > 0) watch_writable();
    tell();
  }

  void forget_unsent() {
    unsent_.clear();
    gone_ = 0;
  }

  asio::posix::stream_descriptor socket_;
  std::shared_ptr<LocalProgram> program_;
  std::string unsent_;
  std::size_t gone_ = 0;  ///< number of bytes at the start of unsent_ that are sent
  std::array<char, 256> ahead_{};
  std::size_t ahead_used_ = 0;
  std::size_t ahead_size_ = 0;
  bool is_empty_ = false;  ///< nothing is left to receive, as far as known
  bool has_more_ = false;  ///< the last read filled its buffer
  bool watching_ = false;
  bool watching_writable_ = false;
};

}  // namespace

std::shared_ptr<Transport> make_socket_transport(const asio::any_io_executor& executor, Descriptor socket,
                                                 std::shared_ptr<LocalProgram> program) {
  return std::make_shared<SocketTransport>(executor, std::move(socket), std::move(program));
}

}  // namespace opshost::ssh
