// opshost report RUN [FILE]: writes what a run did as one HTML file.
#include <fcntl.h>

#include <cerrno>
#include <filesystem>
#include <fstream>

#include "host/cli/commands.hpp"
#include "host/cli/history/report/page.hpp"
#include "host/cli/history/report/steps.hpp"
#include "host/cli/run/advice.hpp"
#include "host/runtime/base/os/descriptor.hpp"
#include "host/runtime/base/os/write_all.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/terminal/output.hpp"

namespace opshost::cli {

namespace {

/// The advice for the error that ended the run. Its module has to be declared first.
std::string advice_about(const Story& story, const Modules& modules) {
  const auto* kept = story.last_error();
  if (kept == nullptr) return {};
  auto error = journal::from_journal_form(*kept);
  // Of several hosts that failed, the latest step tells more.
  for (const auto* step : steps_in_trouble(story)) {
    if (text_field(error, "code") != "group.failed") break;
    if (step->error) error = journal::from_journal_form(*step->error);
  }
  const auto code = text_field(error, "code");
  Runtime runtime({}, modules);
  (void)runtime.declared_modules({"ops.procedure", code.substr(0, code.find('.'))});
  return advice_for(Error(code, text_field(error, "message")), runtime);
}

/// True for a report, which may be written anew: its run may have gone on.
bool is_report(const std::string& path) {
  std::error_code problem;
  if (!std::filesystem::is_regular_file(path, problem)) return false;  // reading a terminal or a pipe would wait
  std::ifstream file(path, std::ios::binary);
  std::string begin(kReportBegins.size(), '\0');
  file.read(begin.data(), static_cast<std::streamsize>(begin.size()));
  return file && begin == kReportBegins;
}

/// Only its owner can read the file, as the journal: it has the output of servers.
void write_page(const std::string& path, const std::string& page) {
  const int how = O_WRONLY | O_CLOEXEC | (is_report(path) ? O_TRUNC : O_CREAT | O_EXCL);
  const Descriptor file(::open(path.c_str(), how, 0600));
  if (!file && errno == EEXIST) {
    throw Error("usage.argument", printable(path) + " exists already and is no report; name another file");
  }
  const int failure = file ? opshost::write_all(file.get(), page) : errno;
  if (failure != 0) throw Error("report.not_writable", "cannot write " + printable(path) + ": " + errno_text(failure));
}

int report_run(const std::vector<std::string>& arguments, const Modules& modules) {
  if (arguments.size() > 2)
    throw Error("usage.argument", "report takes a run and a file, got \"" + arguments[2] + "\"");
  const Story story(journal::find_run(arguments.front()));
  const auto page = report_page(story, advice_about(story, modules));
  const auto path = arguments.size() == 2 ? arguments[1] : "opshost-" + story.folder().id + ".html";
  if (path == "-") {
    // Each text in it is blanked; blanking it again could take away markup.
    standard_output().write_verbatim(page);
    return 0;
  }
  write_page(path, page);
  standard_output().write("wrote " + printable(path) + "\n");
  return 0;
}

}  // namespace

Command report_command(const Modules& modules) {
  return {.name = "report",
          .summary = "write what a run did as one HTML file; - for stdout",
          .arguments = "RUN [FILE]",
          .required_arguments = 1,
          .run = [modules](const std::vector<std::string>& arguments) { return report_run(arguments, modules); }};
}

}  // namespace opshost::cli
