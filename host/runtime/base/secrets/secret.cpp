#include "host/runtime/base/secrets/secret.hpp"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <shared_mutex>
#include <utility>

#include "host/runtime/base/secrets/command_patterns.hpp"
#include "host/runtime/base/secrets/mask_watch.hpp"
#include "host/runtime/base/secrets/redacted_ranges.hpp"
#include "host/runtime/base/secrets/secret_index.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/secrets/secret_registry.hpp"
#include "host/runtime/base/secrets/short_secrets.hpp"

namespace opshost {

namespace {

/// All secrets of the process. They stay registered after the Secret is destroyed, because a copy of the value may
/// still be printed.
class Registry {
 public:
  void add(const std::string& secret) {
    const std::unique_lock lock(mutex_);
    own_.add(secret);
    short_.add(secret);
    if (!own_.empty() || !short_.empty()) has_secrets_.store(true, std::memory_order_release);
  }

  void add_plain(const std::string& password) {
    const std::unique_lock lock(mutex_);
    plain_.add(password);
    if (!plain_.empty()) has_secrets_.store(true, std::memory_order_release);
  }

  [[nodiscard]] bool has_secrets() const { return has_secrets_.load(std::memory_order_acquire); }

  std::size_t begun_at_end(std::string_view text) {
    if (!has_secrets()) return 0;
    const std::shared_lock lock(mutex_);
    return std::max(own_.begun_at_end(text), plain_.begun_at_end(text));
  }

  std::vector<TextRange> find(std::string_view text, TextKind kind, Masks masks) {
    std::vector<TextRange> found;
    if (masks > Masks::own_secrets) {
      found = find_secret_values(text, kind);
      if (kind != TextKind::stored) find_passwords_in_commands(text, kind, found);
    }
    if (masks != Masks::none && has_secrets()) {
      const std::shared_lock lock(mutex_);
      own_.find(text, found);
      if (masks != Masks::own_secrets) plain_.find(text, found);
    }
    return found;
  }

  std::vector<TextRange> find_short(std::string_view text) {
    if (!has_secrets()) return {};
    const std::shared_lock lock(mutex_);
    return short_.find(text);
  }

 private:
  std::shared_mutex mutex_;
  std::atomic<bool> has_secrets_{false};
  SecretIndex own_;
  SecretIndex plain_;
  ShortSecrets short_;
};

/// Never destroyed, because threads may log while the process exits.
Registry& registry() {
  static Registry& instance = *new Registry;
  return instance;
}

thread_local bool registers = true;

}  // namespace

UnregisteredSecrets::UnregisteredSecrets() { registers = false; }
UnregisteredSecrets::~UnregisteredSecrets() { registers = true; }

struct Secret::State {
  std::string value;
  std::string origin;
};

Secret::Secret(std::string value, std::string origin) {
  if (registers) registry().add(value);
  state_ = std::make_shared<const State>(State{std::move(value), std::move(origin)});
}

const std::string& Secret::reveal() const {
  static const std::string nothing;
  return state_ ? state_->value : nothing;
}

const std::string& Secret::origin() const {
  static const std::string nothing;
  return state_ ? state_->origin : nothing;
}

Secret plain_password(std::string text, std::string origin) {
  registry().add_plain(text);
  const UnregisteredSecrets scope;
  return {std::move(text), std::move(origin)};
}

bool has_secrets() { return registry().has_secrets(); }

std::size_t begun_secret_at_end(std::string_view text) { return registry().begun_at_end(text); }

std::vector<TextRange> redacted_ranges(std::string_view text) {
  return registry().find(text, TextKind::any, Masks::all);
}

std::vector<TextRange> short_secret_ranges(std::string_view text) { return registry().find_short(text); }

std::string redact(std::string_view text, TextKind kind) {
  const bool is_stored = kind == TextKind::stored;
  auto found = registry().find(text, kind, is_stored ? Masks::all : MaskWatch::current());
  if (found.empty()) return std::string(text);
  auto safe = blank(text, std::move(found));
  if (!is_stored && safe != text) MaskWatch::note_mask();
  return safe;
}

}  // namespace opshost
