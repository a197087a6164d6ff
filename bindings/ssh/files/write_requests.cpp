#include "bindings/ssh/files/write_requests.hpp"

#include <algorithm>
#include <utility>

#include "bindings/ssh/transport/wire.hpp"

namespace opshost::ssh {

namespace {

constexpr std::uint8_t kWrite = 6;
constexpr std::size_t kIdAt = 5;  // after length and type

std::string head_of(const WriteTarget& target, std::uint64_t at, std::size_t size) {
  const std::string body = WireWriter()
                               .byte(kWrite)
                               .uint32(0)  // the id
                               .string(target.handle)
                               .uint64(at)
                               .uint32(static_cast<std::uint32_t>(size))
                               .take();
  return WireWriter().uint32(static_cast<std::uint32_t>(body.size() + size)).take() + body;
}

}  // namespace

WriteRequests::WriteRequests(const WriteTarget& target, std::uint64_t at, std::size_t size, const Fill& fill)
    : head_(head_of(target, 0, 0).size()) {
  bytes_.reserve(size + (size / target.piece + 1) * head_);
  for (std::size_t done = 0; done < size; done += target.piece) {
    if (!add(target, at + done, std::min(target.piece, size - done), fill)) return;
  }
}

/// False: the content ended.
bool WriteRequests::add(const WriteTarget& target, std::uint64_t at, std::size_t size, const Fill& fill) {
  const std::size_t begin = bytes_.size();
  bytes_.resize(begin + head_ + size);
  const std::size_t filled = fill(std::span(bytes_).subspan(begin + head_));
  bytes_.resize(filled == 0 ? begin : begin + head_ + filled);
  if (filled == 0) return false;
  head_of(target, at, filled).copy(bytes_.data() + begin, head_);
  sizes_.push_back(filled);
  return filled == size;
}

std::string WriteRequests::take(std::uint32_t first_id) {
  std::size_t begin = 0;
  for (const std::size_t size : sizes_) {
    const std::string id = WireWriter().uint32(first_id++).take();
    id.copy(bytes_.data() + begin + kIdAt, id.size());
    begin += head_ + size;
  }
  return std::exchange(bytes_, {});
}

}  // namespace opshost::ssh
