#include "bindings/data/limits.hpp"

#include "host/runtime/json/document_error.hpp"
#include "host/runtime/lua/interrupt.hpp"

namespace opshost::data {

namespace {

constexpr std::size_t kLargestText = std::size_t{64} << 20U;

int interrupt_scopes = 0;

}  // namespace

void check_size(std::string_view text, const std::string& file) {
  if (text.size() <= kLargestText) return;
  throw document_error("data.limit", file, {},
                       "the text has " + std::to_string(text.size()) + " bytes, and the limit is 64MiB");
}

void check_lines(std::string_view text, const std::string& file) {
  check_size(text, file);
  std::size_t lines = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool ends_line = text[at] == '\n' || at + 1 == text.size() || (text[at] == '\r' && text[at + 1] != '\n');
    if (!ends_line || ++lines <= kMostParts) continue;
    throw document_error("data.limit", file, {.line = lines},
                         "there are more than " + std::to_string(kMostParts) + " lines");
  }
}

void check_interrupt() {
  if (interrupt_scopes > 0 && lua::interrupt_pending()) throw Interrupted();
}

InterruptScope::InterruptScope() { ++interrupt_scopes; }
InterruptScope::~InterruptScope() { --interrupt_scopes; }

}  // namespace opshost::data
