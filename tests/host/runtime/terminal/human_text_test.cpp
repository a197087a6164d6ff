#include "host/runtime/terminal/human_text.hpp"

#include <doctest/doctest.h>

#include <ctime>
#include <string>

#include "host/runtime/base/timestamp.hpp"
#include "tests/host/support/pseudo_terminal.hpp"

using namespace opshost;

namespace {

/// The local time in another zone while this lives.
class WithZone {
 public:
  explicit WithZone(const char* zone) : variable_("TZ", zone) { ::tzset(); }

 private:
  test::WithVariable variable_;
};

}  // namespace

TEST_CASE("sizes have three digits") {
  CHECK(humanize_size(0) == "0B");
  CHECK(humanize_size(1023) == "1023B");
  CHECK(humanize_size(1024) == "1KiB");
  CHECK(humanize_size(1536) == "1.5KiB");
  CHECK(humanize_size(448123456) == "427MiB");
  CHECK(humanize_size((1ULL << 30U) - 1) == "1GiB");
  CHECK(humanize_size(70ULL << 30U) == "70GiB");
  CHECK(humanize_size(~0ULL) == "16EiB");
}

TEST_CASE("times are local and say how far from UTC they are") {
  constexpr double kTime = 1772341331.9;
  {
    const WithZone zone("UTC");
    CHECK(humanize_time(kTime) == "2026-03-01 05:02:11Z");
    CHECK(humanize_time(-1) == "1969-12-31 23:59:59Z");
  }
  {
    const WithZone zone("CST-8");
    CHECK(humanize_time(kTime) == "2026-03-01 13:02:11+08");
  }
  {
    const WithZone zone("NST3:30");
    CHECK(humanize_time(kTime) == "2026-03-01 01:32:11-03:30");
  }
  CHECK_FALSE(humanize_time(1e300));
  CHECK_FALSE(humanize_time(0.0 / 0.0));
}

TEST_CASE("timestamps are those of engines and Kubernetes") {
  CHECK(parse_timestamp("1970-01-02T00:00:00Z") == 86400);
  CHECK(parse_timestamp("1970-01-01T00:00:00.25Z") == 0.25);
  CHECK(parse_timestamp("1970-01-01T08:00:01+08:00") == 1);
  CHECK(parse_timestamp("1969-12-31T20:30:01-03:30") == 1);
  for (const std::string text :
       {"", "1970-01-01", "1970-01-01 00:00:00Z", "1970-01-01T00:00:00", "1970-13-01T00:00:00Z", "1970-01-01T24:00:00Z",
        "1970-01-01T00:00:00Zulu", "1970-01-0xT00:00:00Z", "1970-01-01T00:00:00+8:000", "-970-01-01T00:00:00Z"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_timestamp(text));
  }
}
