#include "host/runtime/journal/store/order_time.hpp"

#include <fcntl.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <filesystem>

#include "host/runtime/base/timestamp.hpp"
#include "host/runtime/journal/store/remove_runs.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

constexpr std::string_view kTimeForm = "0000-00-00T00:00:00.000Z";
constexpr std::string_view kIdForm = "00000000-000000-000";

/// `form` with the digits of `text` in place of its zeros; "": their numbers differ.
std::string with_digits_of(std::string_view text, std::string_view form) {
  std::string filled(form);
  std::size_t at = 0;
  for (const char c : text) {
    if (c < '0' || c > '9') continue;
    at = form.find('0', at);
    if (at == std::string_view::npos) return {};
    filled[at++] = c;
  }
  return form.find('0', at) == std::string_view::npos ? filled : std::string();
}

/// "" for a text that is no time.
std::string millisecond_after(const std::string& time) {
  const auto seconds = parse_timestamp(time);
  if (!seconds) return {};
  return record_time(RecordTime(std::chrono::milliseconds(std::llround(*seconds * 1000) + 1)));
}

/// Without the file, only live runs miss the start of another one, and only while the clock is behind.
Descriptor open_latest_start() {
  const auto path = std::filesystem::path(runs_folder()).parent_path() / "latest-start";
  return open_state_file(path.string(), O_RDWR | O_NOFOLLOW | O_NONBLOCK);
}

std::string& latest_elsewhere() {
  static std::string time;
  return time;
}

}  // namespace

std::string id_at(std::string_view time) { return with_digits_of(time, kIdForm); }

std::string time_of_id(std::string_view id) {
  auto time = with_digits_of(id, kTimeForm);
  return time.starts_with('2') && parse_timestamp(time) ? time : std::string();
}

void order_after(const std::string& latest) { latest_elsewhere() = latest; }

std::string latest_order_time() {
  return std::max({latest_indexed_time(), time_of_id(latest_removed_run()), latest_elsewhere()});
}

std::string order_time_after(const std::string& latest) {
  const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
  return std::max(record_time(now), millisecond_after(latest));
}

void OrderClock::catch_up() { raise_to(millisecond_after(latest_order_time())); }

void OrderClock::raise_to(const std::string& time) { last_ = std::max(last_, time); }

std::string OrderClock::next(const std::string& time, bool begins) {
  if (!std::exchange(has_opened_, true)) latest_start_ = open_latest_start();
  std::string start(kTimeForm);
  const bool is_read =
      latest_start_ && ::pread(latest_start_.get(), start.data(), start.size(), 0) == std::ssize(start);
  if (is_read && start != seen_start_) {
    raise_to(millisecond_after(time_of_id(start)));
    seen_start_ = start;
  }
  raise_to(time);
  if (begins && latest_start_ && ::pwrite(latest_start_.get(), last_.data(), last_.size(), 0) == std::ssize(last_))
    seen_start_ = last_;
  return last_;
}

}  // namespace opshost::journal
