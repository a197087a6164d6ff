#pragma once
// The order time of a state folder decides which run or change is the later one. It has the form of a record's time,
// and is the time of the clock unless that was set back: then it waits at its latest value, and gains a millisecond
// with each process that begins or continues a run. Ids are made from it.
//
// The journals are its only lasting store. The file `latest-start` tells live runs that another one has begun.
#include <string>
#include <string_view>

#include "host/runtime/base/os/descriptor.hpp"

namespace opshost::journal {

/// "20260301-050211-250" for "2026-03-01T05:02:11.250Z".
std::string id_at(std::string_view time);
/// The reverse, also for the digits alone. "": the text is no time.
std::string time_of_id(std::string_view id);

/// Of all runs in the state folder, also the deleted ones; "": there is none.
std::string latest_order_time();
/// What this process begins or continues also comes after `latest` of another state folder.
void order_after(const std::string& latest);
/// The time of the clock, or the millisecond after `latest` if that is later.
std::string order_time_after(const std::string& latest);

/// The order times of the records that one process adds to a run.
class OrderClock {
 public:
  /// Its times come after all that the state folder has now.
  void catch_up();
  /// For a record that is written at `time`. `begins`: it is a `start` or `session` record.
  std::string next(const std::string& time, bool begins);
  /// No later time is earlier than this one.
  void raise_to(const std::string& time);

 private:
  Descriptor latest_start_;
  bool has_opened_ = false;
  std::string seen_start_;
  std::string last_;
};

}  // namespace opshost::journal
