#include "host/cli/progress/progress.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ctime>
#include <map>
#include <utility>

#include "host/cli/progress/picture.hpp"
#include "host/cli/progress/terminal_area.hpp"
#include "host/runtime/base/os/terminal.hpp"
#include "host/runtime/base/secrets/displayed.hpp"
#include "host/runtime/base/text/color.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/fiber/last_line.hpp"
#include "host/runtime/fiber/transfer.hpp"
#include "host/runtime/gate/scope.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/terminal/output.hpp"
#include "host/runtime/terminal/screen.hpp"

namespace opshost::progress {

namespace {

/// Never destroyed, because threads may log while the process exits.
TerminalArea& area_of_stderr() {
  static TerminalArea& area = *new TerminalArea(standard_error(), STDERR_FILENO);
  return area;
}

void note_continued(int) { area_of_stderr().forget(); }

/// Ctrl-Z stops the process at once, so only its continuation can be noticed.
void notice_continuation() {
  (void)area_of_stderr();  // make it now: the handler must not
  struct sigaction action{};
  action.sa_handler = note_continued;
  action.sa_flags = SA_RESTART;
  sigaction(SIGCONT, &action, nullptr);
}

/// In the format of the log.
void write_line(std::string_view text) {
  const auto now = std::time(nullptr);
  std::tm parts{};
  std::array<char, 16> clock{};
  const auto length = std::strftime(clock.data(), clock.size(), "%H:%M:%S", ::localtime_r(&now, &parts));
  standard_error().write(std::string(clock.data(), length) + " info: " + printable(displayed(text)) + "\n");
}

/// The first of the calls that work on a part.
struct Work {
  const fiber::Fiber* fiber = nullptr;
  std::size_t calls = 0;
};

}  // namespace

Progress::Progress(fiber::Scheduler& scheduler, bool live)
    : scheduler_(scheduler), tree_(Clock::now()), timer_(scheduler.io()) {
  if (!live) return;
  notice_continuation();
  area_ = &area_of_stderr();
  LastLine::set_watched(true);
  pause_ = TerminalArea::kEvery;
  standard_error().draw_below(area_);
  if (are_same_terminal(STDOUT_FILENO, STDERR_FILENO)) standard_output().draw_below(area_);
  draw_later();
}

Progress::~Progress() {
  end();
  if (run_ != nullptr) run_->on_record(nullptr);
}

bool Progress::can_be_live() {
  const char* term = std::getenv("TERM");
  // Only a controlling terminal has a foreground group; questions are asked there.
  return is_terminal(STDERR_FILENO) && tcgetpgrp(STDERR_FILENO) >= 0 && term != nullptr && *term != '\0' &&
         std::string_view(term) != "dumb";
}

std::uint64_t Progress::fiber() const {
  const auto* current = scheduler_.current();
  return current == nullptr ? 0 : current->id;
}

void Progress::follow(journal::RunJournal& run) {
  run_ = &run;
  tree_.set_id(run.folder().id);
  tree_.begin_group("", fiber(), Clock::now());
  if (const auto* start = run.history().start()) tree_.apply(*start, fiber(), Clock::now());
  run.on_record([this](const journal::Record& record) { apply(record); });
}

void Progress::write_events(const std::string& path) { events_ = std::make_unique<Events>(path); }

void Progress::apply(const journal::Record& record) {
  tree_.apply(record, fiber(), Clock::now());
  if (events_) events_->tell(record, tree_, run_->folder().id);
  if (!writes_log_) return;
  const auto tell = [this](const std::string& what) { write_line("the run " + run_->folder().id + what); };
  if (record.kind == "start") tell(" of " + record.text("procedure") + " begins");
  if (record.kind == "session") tell(" continues: " + record.text("mode"));
  if (record.kind == "result") tell(" ends: " + record.text("state"));
}

void Progress::log_step(std::string_view text) const {
  if (writes_log_) write_line(text);
  area_ == nullptr && !writes_log_ ? log(Level::info, text) : log_in_file(Level::info, text);
}

void Progress::expect_items(const std::string& path, const std::vector<std::string>& names, bool hosts) {
  tree_.expect_items(path, names, hosts, Clock::now());
}

void Progress::begin_group(const std::string& path) { tree_.begin_group(path, fiber(), Clock::now()); }

void Progress::end_group(const std::string& path, Ending ending, const std::string& error) {
  const auto state = ending == Ending::done ? State::done : ending == Ending::failed ? State::failed : State::stopped;
  tree_.end_group(path, state, error, Clock::now());
}

void Progress::keep_step(const std::string& path, const std::string& state) { tree_.keep_step(path, state); }

void Progress::see_step(const std::string& path, const std::string& seen) { tree_.see(path, seen); }

void Progress::show_progress(const std::string& path, const std::string& text) {
  if (auto* step = tree_.step_at(path)) step->progress = text;
}

void Progress::end() {
  timer_.cancel();
  if (area_ == nullptr) return;
  LastLine::set_watched(false);
  area_->clear();
  standard_output().draw_below(nullptr);
  standard_error().draw_below(nullptr);
  area_ = nullptr;
}

void Progress::draw_later() {
  timer_.expires_after(pause_);
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (cancelled || area_ == nullptr) return;
    const auto began = Clock::now();
    draw();
    // A drawing of very many hosts takes a while. At most 5 % of the time may go into that.
    pause_ = std::max(TerminalArea::kEvery, 20 * (Clock::now() - began));
    draw_later();
  });
}

void Progress::draw() {
  if (area_->is_held()) return;
  notice_continuation();  // again, because a prompt may have taken the signal for itself
  const auto now = Clock::now();
  look_at_fibers(now);
  auto screen = area_->screen();
  // The empty line above, the cursor's line below, and a quarter for messages and output.
  const auto others = 2 + screen.height / 4;
  screen.height -= std::min(screen.height, others);
  area_->show(picture(tree_, now, screen));
}

/// Finds out what each part waits for.
void Progress::look_at_fibers(TimePoint now) {
  std::map<Part*, Work> works;
  for (const auto* fiber : scheduler_.fibers()) {
    if (fiber->state != fiber::Fiber::State::parked || !fiber->waiter) continue;
    if (dynamic_cast<const Call*>(fiber->waiter.get()) == nullptr) continue;
    auto* part = tree_.part_in(fiber->id);
    if (part == nullptr && fiber->scope && fiber->scope->step) part = tree_.step_at(fiber->scope->step->path);
    if (part == nullptr) continue;
    auto& work = works[part];
    ++work.calls;
    if (work.fiber == nullptr || fiber->id < work.fiber->id) work.fiber = fiber;
  }
  for (auto* part : std::exchange(busy_, {})) {
    if (!works.contains(part)) part->call = {};
  }
  for (const auto& [part, work] : works) {
    const auto& call = dynamic_cast<const Call&>(*work.fiber->waiter);
    auto text = work.fiber->waiter->what();
    if (work.calls > 1) text += " and " + std::to_string(work.calls - 1) + " more";
    part->call.text = std::move(text);
    part->call.seen = call.seen();
    part->call.last_line = LastLine::of(call);
    if (const auto* transfer = Transfer::of(call)) {
      measure(part->call.transfer, transfer->done(), transfer->total(), now);
    } else {
      part->call.transfer.reset();
    }
    busy_.push_back(part);
  }
}

}  // namespace opshost::progress
