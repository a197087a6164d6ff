#pragma once
#include <string>
#include <string_view>

#include "host/cli/history/report/story.hpp"

namespace opshost::cli {

/// The first bytes of every report, by which a file is known as one.
inline constexpr std::string_view kReportBegins = "<!DOCTYPE html>\n<!-- report of opshost -->\n";

/// The report of a run as one HTML document. `advice` is that for its error; empty: none.
std::string report_page(const Story& story, const std::string& advice);

}  // namespace opshost::cli
