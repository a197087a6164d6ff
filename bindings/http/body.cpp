#include "bindings/http/body.hpp"

#include <zlib.h>

#include <new>
#include <utility>

#include "host/runtime/base/size.hpp"
#include "host/runtime/base/text/text.hpp"

namespace opshost::http {

namespace {

constexpr std::size_t kDecompressedPiece = 64UL * 1024;
/// Added to the window size, it selects the gzip format.
constexpr int kGzipFormat = 16;
constexpr unsigned kPartialContent = 206;

/// A range of compressed bytes cannot be decompressed, and neither can a body with a further encoding.
bool is_whole_gzip(const net::HttpHead& head) {
  std::string encodings;
  for (const auto& [name, value] : head.headers) {
    if (lower_case(name) == "content-encoding") encodings += lower_case(value);
  }
  return (encodings == "gzip" || encodings == "x-gzip") && head.status != kPartialContent;
}

Error gzip_error(const std::string& problem) {
  return {"net.protocol", "the body has Content-Encoding: gzip, but " + problem +
                              "; use decompress = false to get the bytes as they were sent"};
}

}  // namespace

class Body::Gzip {
 public:
  Gzip() {
    if (inflateInit2(&stream_, kGzipFormat + MAX_WBITS) != Z_OK) throw std::bad_alloc();
  }
  ~Gzip() { inflateEnd(&stream_); }
  Gzip(const Gzip&) = delete;
  Gzip& operator=(const Gzip&) = delete;

  /// Only after `next` has returned an empty piece.
  void feed(std::string input) {
    input_ = std::move(input);
    stream_.next_in = reinterpret_cast<Bytef*>(input_.data());  // zlib has its own type for bytes
    stream_.avail_in = static_cast<uInt>(input_.size());
  }

  /// Empty: it needs more input.
  std::string next() {
    std::string piece(kDecompressedPiece, '\0');
    stream_.next_out = reinterpret_cast<Bytef*>(piece.data());  // as above
    stream_.avail_out = static_cast<uInt>(piece.size());
    while (stream_.avail_out > 0 && (in_member_ || stream_.avail_in > 0)) {
      in_member_ = true;
      const int code = inflate(&stream_, Z_NO_FLUSH);
      if (code == Z_BUF_ERROR) break;
      if (code == Z_STREAM_END) {
        // Further members may follow (RFC 1952, 2.2).
        in_member_ = false;
        inflateReset(&stream_);
      } else if (code != Z_OK) {
        throw gzip_error(std::string("is damaged (") + (stream_.msg != nullptr ? stream_.msg : zError(code)) + ")");
      }
    }
    piece.resize(piece.size() - stream_.avail_out);
    return piece;
  }

  [[nodiscard]] bool is_complete() const { return !in_member_; }

 private:
  z_stream stream_{};
  std::string input_;
  bool in_member_ = false;
};

Body::Body(std::unique_ptr<net::HttpAnswer> answer, bool decompress)
    : answer_(std::move(answer)), gzip_(decompress && is_whole_gzip(head()) ? std::make_unique<Gzip>() : nullptr) {}

Body::~Body() = default;

Awaitable<std::string> Body::read(Call& call) {
  if (!gzip_) co_return co_await answer_->read(call);
  for (;;) {
    auto piece = gzip_->next();
    if (!piece.empty()) co_return piece;
    auto input = co_await answer_->read(call);
    if (input.empty()) break;
    gzip_->feed(std::move(input));
  }
  if (!gzip_->is_complete()) throw gzip_error("is truncated");
  co_return std::string();
}

Awaitable<std::string> Body::read_all(Call& call, std::uint64_t limit) {
  if (!gzip_) co_return co_await answer_->read_all(call, limit);
  std::string body;
  for (;;) {
    const auto piece = co_await read(call);
    if (piece.empty()) co_return body;
    if (body.size() + piece.size() > limit)
      throw Error("net.too_large", "the decompressed answer is longer than " + format_size({limit}));
    body += piece;
  }
}

}  // namespace opshost::http
