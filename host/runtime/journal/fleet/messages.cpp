#include "host/runtime/journal/fleet/messages.hpp"

#include <algorithm>
#include <sstream>

#include "host/runtime/base/error.hpp"
#include "host/runtime/base/value.hpp"

namespace opshost::journal {

namespace {

constexpr std::size_t kLongestHead = 200;
constexpr std::size_t kLongestMessage = 1UL << 30U;

[[noreturn]] void no_message(const std::string& bytes) {
  throw Error("fleet.protocol",
              describe(Value(bytes.substr(0, std::min(bytes.find('\n'), kLongestHead))), kLongestHead) +
                  " is not a valid message between a shard and its coordinator");
}

}  // namespace

std::string Message::encoded() const {
  return word + " " + std::to_string(text.size()) + (name.empty() ? "" : " " + name) + "\n" + text;
}

std::optional<Message> MessageReader::next() {
  const auto end = std::string_view(kept_).substr(0, kLongestHead).find('\n');
  if (end == std::string::npos && kept_.size() >= kLongestHead) no_message(kept_);
  if (end == std::string::npos) return std::nullopt;
  std::istringstream words(kept_.substr(0, end));
  Message message;
  std::size_t size = 0;
  if (!(words >> message.word >> size) || size > kLongestMessage) no_message(kept_);
  if (kept_.size() - end - 1 < size) return std::nullopt;
  words >> message.name;
  message.text = kept_.substr(end + 1, size);
  kept_.erase(0, end + 1 + size);
  return message;
}

}  // namespace opshost::journal
