#include "host/runtime/fiber/last_line.hpp"

#include <unordered_map>

#include "host/runtime/base/text/output_text.hpp"

namespace opshost {

namespace {

/// Far more than is shown, so that a secret which begins in the shown part is complete.
constexpr std::size_t kKeptOfLine = 16UL * 1024;
constexpr std::size_t kShownOfLine = 200;

bool last_lines_are_watched = false;

std::unordered_map<const Call*, const LastLine*>& last_lines() {
  // Never destroyed: calls that were abandoned may end while the process exits.
  static auto& all = *new std::unordered_map<const Call*, const LastLine*>;
  return all;
}

}  // namespace

LastLine::LastLine(const Call& call, bool is_shown) : call_(is_shown ? &call : nullptr) {
  if (is_shown) last_lines()[call_] = this;
}

void LastLine::hide() {
  if (call_ == nullptr) return;
  const auto own = last_lines().find(std::exchange(call_, nullptr));
  if (own != last_lines().end() && own->second == this) last_lines().erase(own);
}

void LastLine::feed(std::string_view bytes, bool is_stderr) {
  if (call_ == nullptr) return;
  std::string& unfinished = unfinished_[is_stderr ? 1 : 0];
  for (;;) {
    const auto end = bytes.find_first_of("\r\n");
    unfinished.append(bytes.substr(0, std::min(end, kKeptOfLine - unfinished.size())));
    if (end == std::string_view::npos) return;
    if (unfinished.find_first_not_of(" \t") != std::string::npos) line_.swap(unfinished);
    unfinished.clear();
    bytes.remove_prefix(end + 1);
  }
}

std::string LastLine::of(const Call& call) {
  const auto found = last_lines().find(&call);
  return found == last_lines().end() ? std::string() : one_line(found->second->line_, kShownOfLine);
}

bool LastLine::is_watched() { return last_lines_are_watched; }

void LastLine::set_watched(bool watched) { last_lines_are_watched = watched; }

}  // namespace opshost
