#pragma once
// The content of a file on a host, read or written from its start with many requests in flight.
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "bindings/ssh/files/sftp_client.hpp"
#include "bindings/ssh/files/write_requests.hpp"

namespace opshost::ssh {

/// As sftp has them: the number of requests in flight, and the size of a request where the server does not tell a
/// larger one.
inline constexpr std::size_t kMostRequests = 64;
inline constexpr std::size_t kPiece = 32U * 1024U;
/// Content in flight. More is no use: it is twice the window of a server, and of libssh2.
inline constexpr std::size_t kMostInFlight = 4U * 1024U * 1024U;

/// Size of the requests for so much content.
Awaitable<std::size_t> piece_for(Call& call, std::shared_ptr<SftpClient> client, std::uint64_t amount);

/// A part of a file's content.
struct Piece {
  SftpInput::Buffer buffer;
  std::size_t size = 0;

  [[nodiscard]] std::string_view view() const { return {buffer.get(), size}; }
};

class RemoteReader {
 public:
  /// `path`: for errors. `expected`: the size of the file, as far as known; it is read to its end in any case. `piece`:
  /// size of a request.
  RemoteReader(std::shared_ptr<SftpClient> client, std::string handle, std::string path, std::uint64_t expected,
               std::size_t piece)
      : client_(std::move(client)),
        handle_(std::move(handle)),
        path_(std::move(path)),
        expected_(expected),
        piece_(piece) {}

  /// Queues requests; they are sent as soon as somebody waits for an answer. `next` does this itself.
  void ask_ahead();
  /// The next bytes; none at the end of the file.
  Awaitable<Piece> next(Call& call);

 private:
  struct Asked {
    SftpClient::Ticket ticket;
    SftpInput::Buffer buffer;
    std::uint64_t at = 0;
    std::size_t size = 0;
  };

  [[nodiscard]] Asked ask(std::uint64_t at, std::size_t size);

  std::shared_ptr<SftpClient> client_;
  std::string handle_;
  std::string path_;
  std::uint64_t expected_;
  std::size_t piece_;
  std::uint64_t next_ = 0;  ///< where the next request begins
  bool is_longer_ = false;  ///< the file has grown, or the server did not tell its size
  std::deque<Asked> asked_;
};

class RemoteWriter {
 public:
  /// `path`: for errors. `temporary`: the file that is written.
  RemoteWriter(std::shared_ptr<SftpClient> client, std::string path, std::string temporary)
      : client_(std::move(client)), path_(std::move(path)), temporary_(std::move(temporary)) {}

  void send(WriteRequests requests);
  /// True if as much is in flight as makes sense.
  [[nodiscard]] bool is_full() const;
  /// True if no request is in flight.
  [[nodiscard]] bool is_done() const { return asked_.empty(); }
  /// True if `answer` need not wait.
  [[nodiscard]] bool is_answered() const { return !asked_.empty() && asked_.front().first.is_answered(); }
  /// Waits for the answer to the first request in flight. Throws if the server could not write.
  Awaitable<void> answer(Call& call);
  /// Number of bytes that the server has written.
  [[nodiscard]] std::uint64_t written() const { return written_; }

 private:
  std::shared_ptr<SftpClient> client_;
  std::string path_;
  std::string temporary_;
  std::deque<std::pair<SftpClient::Ticket, std::size_t>> asked_;
  std::size_t in_flight_ = 0;
  std::uint64_t written_ = 0;
};

}  // namespace opshost::ssh
