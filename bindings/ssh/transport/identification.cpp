#include "bindings/ssh/transport/identification.hpp"

#include <cerrno>
#include <utility>

namespace opshost::ssh {

namespace {

constexpr std::string_view kIdentificationStart = "SSH-";

class PreambleFilter final : public Transport {
 public:
  PreambleFilter(std::shared_ptr<Transport> inner, std::shared_ptr<std::string> preamble)
      : inner_(std::move(inner)), preamble_(std::move(preamble)) {
    inner_->listen([this] { tell(); });
  }
  ~PreambleFilter() override { inner_->listen({}); }
  PreambleFilter(const PreambleFilter&) = delete;
  PreambleFilter& operator=(const PreambleFilter&) = delete;

  std::ptrdiff_t receive(std::span<char> buffer) override {
    if (const std::ptrdiff_t found = skip_preamble(); found <= 0) return found;
    if (held_.empty()) return inner_->receive(buffer);
    const std::size_t size = held_.copy(buffer.data(), buffer.size());
    held_.remove_prefix(size);
    return static_cast<std::ptrdiff_t>(size);
  }

  std::ptrdiff_t send(std::span<const char> bytes) override {
    const std::ptrdiff_t sent = inner_->send(bytes);
    // The other side has ended already, and the error should show what it has printed.
    if (sent < 0) skip_preamble();
    return sent;
  }

  void watch() override { inner_->watch(); }
  [[nodiscard]] std::size_t unsent() const override { return inner_->unsent(); }
  [[nodiscard]] bool at_end() override { return held_.empty() && inner_->at_end(); }
  [[nodiscard]] bool peer_has_closed() override { return inner_->peer_has_closed(); }
  void close() override { inner_->close(); }
  [[nodiscard]] std::string last_report() override { return inner_->last_report(); }

 private:
  /// Positive once the identification has begun; otherwise the result for `receive`.
  std::ptrdiff_t skip_preamble() {
    while (preamble_) {
      if (preamble_->size() >= kLongestPreamble) return -EPROTO;
      char byte = 0;
      if (const std::ptrdiff_t size = inner_->receive({&byte, 1}); size <= 0) return size;
      preamble_->push_back(byte);
      if (byte == '\n') line_ = preamble_->size();
      if (std::string_view(*preamble_).substr(line_) != kIdentificationStart) continue;
      preamble_->resize(line_);
      preamble_.reset();
      held_ = kIdentificationStart;
    }
    return 1;
  }

  std::shared_ptr<Transport> inner_;
  std::shared_ptr<std::string> preamble_;  ///< nullptr: the identification has begun
  std::size_t line_ = 0;                   ///< start of the last line in preamble_
  std::string_view held_;                  ///< read from inner_, and not passed on yet
};

}  // namespace

std::size_t find_identification(std::string_view heard) {
  if (heard.starts_with(kIdentificationStart)) return 0;
  const std::size_t line_end = heard.find("\nSSH-");
  return line_end == std::string_view::npos ? line_end : line_end + 1;
}

std::shared_ptr<Transport> without_preamble(std::shared_ptr<Transport> inner, std::shared_ptr<std::string> preamble) {
  return std::make_shared<PreambleFilter>(std::move(inner), std::move(preamble));
}

}  // namespace opshost::ssh
