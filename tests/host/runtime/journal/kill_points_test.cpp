// What tells the kill points of a journal apart.
#include "host/runtime/journal/kill_points.hpp"

#include <doctest/doctest.h>

#include "host/runtime/journal/records.hpp"

using namespace opshost;
using namespace opshost::journal;

namespace {

std::string line(std::uint64_t number, std::string kind, ValueMap fields) {
  return encode({.number = number, .time = utc_now(), .kind = std::move(kind), .fields = std::move(fields)});
}

}  // namespace

TEST_CASE("a kill point is named by its record's kind, its step and which change of the step it is about") {
  CHECK(kill_point_subject(line(1, "start", {{"procedure", "ark"}})) == "start ");
  const std::string batch =
      line(2, "step", {{"path", "stop/web"}}) + line(3, "intent", {{"id", 7}, {"step", "stop/web"}});
  CHECK(kill_point_subject(batch) == "intent stop/web 1");
  CHECK(kill_point_subject(line(4, "intent", {{"id", 9}, {"step", "stop/web"}})) == "intent stop/web 2");
  CHECK(kill_point_subject(line(5, "outcome", {{"id", 7}})) == "outcome stop/web 1");
  CHECK(kill_point_subject(line(6, "result", {{"state", "done"}})) == "result stop/web");
}
