#include "bindings/ssh/files/remote_stream.hpp"

#include <algorithm>

#include "bindings/ssh/files/remote_file.hpp"

namespace opshost::ssh {

using namespace sftp;

Awaitable<std::size_t> piece_for(Call& call, std::shared_ptr<SftpClient> client, std::uint64_t amount) {
  // Below that, asking the server for its limits takes longer than it saves.
  constexpr std::uint64_t kMuch = 1024U * 1024U;
  if (amount < kMuch) co_return kPiece;
  co_return co_await client->most_content(call, kPiece);
}

RemoteReader::Asked RemoteReader::ask(std::uint64_t at, std::size_t size) {
  auto buffer = std::make_shared_for_overwrite<char[]>(size);
  auto ticket = client_->read(handle_, at, static_cast<std::uint32_t>(size), buffer);
  return {std::move(ticket), std::move(buffer), at, size};
}

void RemoteReader::ask_ahead() {
  const std::size_t most = std::min(kMostRequests, kMostInFlight / piece_);
  // Behind the expected end a single request is enough: it finds out whether the file ends there.
  while (asked_.empty() || (asked_.size() < most && (next_ <= expected_ || is_longer_))) {
    const std::uint64_t known = next_ < expected_ ? expected_ - next_ : piece_;
    const auto size = static_cast<std::size_t>(std::min<std::uint64_t>(piece_, known));
    asked_.push_back(ask(next_, size));
    next_ += size;
  }
}

Awaitable<Piece> RemoteReader::next(Call& call) {
  ask_ahead();
  Asked first = std::move(asked_.front());
  asked_.pop_front();
  const Reply reply = co_await first.ticket.answer(call);
  const bool ended = reply.answer == Answer::status && reply.status() == Status::eof;
  if (!ended) throw_unless_ok(*client_, "read", path_, reply);
  if (ended) {
    asked_.clear();
    co_return Piece();
  }
  if (reply.buffered == 0) {
    throw Error("ssh.protocol", client_->name() + ": cannot read " + describe(Value(path_), 300) +
                                    ": the server sent neither content nor the end of the file")
        .on(client_->name());
  }
  const bool is_expected = first.at < expected_;
  if (reply.buffered < first.size) {
    // Before the end of the file, a short answer means that the server has a limit of its own.
    constexpr std::size_t kLeastPiece = 4096;
    if (is_expected) piece_ = std::min(piece_, std::max(reply.buffered, kLeastPiece));
    // It leaves a gap before the pieces already requested.
    asked_.push_front(ask(first.at + reply.buffered, first.size - reply.buffered));
  } else if (!is_expected) {
    is_longer_ = true;
  }
  co_return Piece{std::move(first.buffer), reply.buffered};
}

void RemoteWriter::send(WriteRequests requests) {
  const std::vector<std::size_t> sizes = requests.sizes();
  std::vector<SftpClient::Ticket> tickets = client_->write(std::move(requests));
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    asked_.emplace_back(std::move(tickets[i]), sizes[i]);
    in_flight_ += sizes[i];
  }
}

bool RemoteWriter::is_full() const {
  return asked_.size() >= kMostRequests || in_flight_ > kMostInFlight - kMostInFlight / 4;
}

Awaitable<void> RemoteWriter::answer(Call& call) {
  auto [ticket, size] = std::move(asked_.front());
  asked_.pop_front();
  Reply reply = co_await ticket.answer(call);
  co_await throw_unless_written(call, client_, path_, temporary_, std::move(reply));
  in_flight_ -= size;
  written_ += size;
}

}  // namespace opshost::ssh
