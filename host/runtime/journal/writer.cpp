#include "host/runtime/journal/writer.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>

#include "host/runtime/base/os/fault_point.hpp"
#include "host/runtime/base/os/signals_held.hpp"
#include "host/runtime/base/os/sync_folder.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/virtual_clock.hpp"
#include "host/runtime/journal/copy/sender.hpp"
#include "host/runtime/journal/kill_points.hpp"
#include "host/runtime/journal/store/shared_files.hpp"

namespace opshost::journal {

namespace {

/// Disk space is reserved in steps of this size, so that most lines need no new reservation.
constexpr std::uint64_t kReserveStep = 256UL * 1024;
/// Reserved for the end records of steps, clean-ups and the run if the disk is full.
constexpr std::uint64_t kReserveForEnds = 256UL * 1024;
constexpr std::chrono::milliseconds kSoon{100};

}  // namespace

Writer::Writer(asio::io_context& io, Descriptor file, std::uint64_t end, std::uint64_t last_number, std::string folder)
    : io_(io),
      file_(std::move(file)),
      end_(end),
      last_number_(last_number),
      reserved_until_(end),
      folder_(std::move(folder)) {
  const SignalsHeld held;
  thread_ = std::thread([this] { work(); });
}

Writer::~Writer() {
  (void)flush();
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void Writer::append(Line line) {
  queued_.push_back(std::move(line));
  if (hand_over_posted_) return;
  // Post the hand-over after the fibers that are ready now: their lines go with the same sync.
  hand_over_posted_ = true;
  asio::post(io_, [this, alive = std::weak_ptr<const bool>(alive_)] {
    if (alive.lock()) hand_over();
  });
}

void Writer::hand_over() {
  hand_over_posted_ = false;
  if (queued_.empty()) return;
  // Virtual time must not jump while a line is on its way. A test's journal need not be durable.
  if (virtual_clock) {
    auto lines = std::exchange(queued_, {});
    for (auto& line : lines) line.until = Until::written;
    return write_batch(lines);
  }
  {
    const std::lock_guard lock(mutex_);
    for (auto& line : queued_) inbox_.push_back(std::move(line));
  }
  queued_.clear();
  changed_.notify_all();
}

std::optional<Error> Writer::flush() {
  // Wait below instead of using `done`, which needs a running loop.
  queued_.push_back({.done = [](const std::optional<Error>&) {}});
  hand_over();
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return inbox_.empty() && !busy_; });
  return broken_;
}

void Writer::keep_copy(std::shared_ptr<CopySender> copy) {
  const std::lock_guard lock(mutex_);
  copy_ = std::move(copy);
  changed_.notify_all();
}

std::optional<Error> Writer::copy_failure() {
  const std::lock_guard lock(mutex_);
  return copy_failure_;
}

void Writer::wait_for_lines(std::unique_lock<std::mutex>& lock) {
  // Also with lines: those that nobody waits for are not sent, however many come.
  while (!ending_) {
    const auto copy = copy_;
    if (copy && std::chrono::steady_clock::now() >= copy->next_report()) {
      lock.unlock();
      copy->keep_alive();
      lock.lock();
    }
    if (!inbox_.empty() || ending_) return;
    const auto is_woken = [&] { return ending_ || !inbox_.empty() || copy_ != copy; };
    copy ? (void)changed_.wait_until(lock, copy->next_report(), is_woken) : changed_.wait(lock, is_woken);
  }
}

void Writer::sync_when_due(std::unique_lock<std::mutex>& lock) {
  if (!sync_due_ || broken_) return;
  changed_.wait_until(lock, *sync_due_, [this] { return ending_ || !inbox_.empty(); });
  if (std::chrono::steady_clock::now() < *sync_due_) return;
  busy_ = true;
  lock.unlock();
  sync();
  if (!broken_ && copy_) (void)send_to_copy();
  lock.lock();
  busy_ = false;
  changed_.notify_all();
}

void Writer::work() {
  std::unique_lock lock(mutex_);
  while (true) {
    sync_when_due(lock);
    wait_for_lines(lock);
    if (inbox_.empty()) return;
    std::vector<Line> lines = std::exchange(inbox_, {});
    busy_ = true;
    lock.unlock();
    write_batch(lines);
    lock.lock();
    busy_ = false;
    changed_.notify_all();
  }
}

void Writer::write_batch(std::vector<Line>& lines) {
  std::vector<Waiter> for_write;
  std::vector<Waiter> for_sync;
  for (auto& line : lines) {
    auto failure = write_line(line);
    if (!line.done) continue;
    auto& waiters = line.until == Until::durable ? for_sync : for_write;
    waiters.push_back({std::move(line.done), std::move(failure), line.room != Room::reserved});
    if (line.until == Until::soon && !sync_due_) sync_due_ = std::chrono::steady_clock::now() + kSoon;
  }
  (void)write_gathered();
  report(std::move(for_write));
  if (!broken_ && !for_sync.empty()) {
    sync();
    // The fault points are here, because those of a run must not depend on its timing.
    fault_point("journal.synced");
    if (!broken_ && copy_ && send_to_copy()) fault_point("journal.copied");
  }
  report(std::move(for_sync));
}

bool Writer::send_to_copy() {
  auto failure = copy_->catch_up(end_);
  if (!failure) return true;
  const std::lock_guard lock(mutex_);
  copy_failure_ = std::move(failure);
  copy_.reset();
  return false;
}

void Writer::sync() {
  ++syncs_;
  sync_due_.reset();
  if (::fdatasync(file_.get()) != 0) broken_ = broken("synced", errno);
  // With the first durable record, sync also the names of the journal in the run's folder and of that folder: otherwise
  // a power cut loses the file.
  if (!broken_ && !is_named_) {
    is_named_ = true;
    int failure = sync_folder(folder_);
    if (failure == 0) failure = sync_folder(std::filesystem::path(folder_).parent_path().string());
    if (failure != 0) broken_ = broken("synced", failure);
  }
}

void Writer::report(std::vector<Waiter> waiters) {
  if (waiters.empty()) return;
  for (auto& waiter : waiters) {
    if (copy_failure_ && waiter.needs_copy) waiter.failure = copy_failure_;
    if (broken_) waiter.failure = broken_;
  }
  asio::post(io_, [waiters = std::move(waiters)] {
    for (const auto& waiter : waiters) waiter.done(waiter.failure);
  });
}

std::optional<Error> Writer::write_line(const Line& line) {
  if (line.text.empty() || broken_) return broken_;
  const auto text = numbered(last_number_ + 1, line.text);
  if (!has_room(line, text.size())) {
    return Error("journal.full",
                 "the disk of the journal in " + folder_ + " is full, so nothing was sent; free disk space there");
  }
  for (const auto& value : line.files) {
    if (auto failure = write_value(value)) return failure;
    if (copy_) copy_->add_value(value.name);
  }
  gathered_ += text;
  ++last_number_;
  end_ += text.size();
  if (line.room == Room::outcome) ++outcomes_awaited_;
  if (line.room == Room::reserved && outcomes_awaited_ > 0) --outcomes_awaited_;
  // The batch's last write is soon enough for a line that need not be durable: nobody is told before.
  const bool may_wait = !line.done || line.until != Until::durable;
  if (may_wait && gathered_.size() < kLargestRecord) return std::nullopt;
  return write_gathered();
}

std::optional<Error> Writer::write_gathered() {
  if (gathered_.empty() || broken_) return broken_;
  fault_point("journal.before_write", [this] { return kill_point_subject(gathered_); });
  if (const int number = write_file(file_.get(), gathered_); number != 0) return broken_ = broken("written", number);
  fault_point("journal.written");
  gathered_.clear();
  return std::nullopt;
}

bool Writer::has_room(const Line& line, std::size_t size) {
  if (line.room == Room::reserved || !can_reserve_) return true;
  const auto outcomes = outcomes_awaited_ + (line.room == Room::outcome ? 1 : 0);
  const auto needed = end_ + size + outcomes * kLargestRecord + kReserveForEnds;
  return needed <= reserved_until_ || reserve(needed + kReserveStep) || reserve(needed);
}

bool Writer::reserve(std::uint64_t until) {
  const auto length = until - end_;
  if (::fallocate(file_.get(), FALLOC_FL_KEEP_SIZE, static_cast<off_t>(end_), static_cast<off_t>(length)) == 0) {
    reserved_until_ = until;
    return true;
  }
  // The file system cannot reserve space. A full disk then fails at the write, which ends the journal.
  if (errno == EOPNOTSUPP || errno == ENOSYS) {
    can_reserve_ = false;
    return true;
  }
  return false;
}

std::optional<Error> Writer::write_value(const ValueFile& value) {
  const auto path = folder_ + "/" + value.name;
  const Descriptor file(open_state_file(path, O_WRONLY | O_TRUNC));
  int failure = file ? write_file(file.get(), value.text) : errno;
  if (file && failure == 0 && ::fsync(file.get()) != 0) failure = errno;
  ++syncs_;
  if (failure == 0) failure = sync_folder(std::filesystem::path(path).parent_path().string());
  if (failure == 0) return std::nullopt;
  return Error("journal.full", "the value file " + path + " cannot be written (" + errno_text(failure) +
                                   "), so the run stops; free disk space there");
}

Error Writer::broken(const std::string& what, int number) {
  return {"journal.broken", "the journal in " + folder_ + " cannot be " + what + " (" + errno_text(number) +
                                "); no further change is sent; repair the disk"};
}

}  // namespace opshost::journal
