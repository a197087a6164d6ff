#include "bindings/common/end_mark.hpp"

#include <algorithm>
#include <random>
#include <ranges>
#include <utility>

#include "host/runtime/lua/source/embedded.hpp"

namespace opshost::place {

namespace {

/// Starts each mark in the output. Commands have it only as an escape, so `env` and `ps` never print a mark.
constexpr char kMarkLead = '\036';
constexpr std::string_view kShell = "/bin/sh";
constexpr std::array<std::string_view, 3> kFirstShell{kShell, "-c", R"(eval "$OPSHOST_0")"};
constexpr std::string_view kPodmanRefusal = "Error: ";
/// Linux limits each argument and variable to 128 KiB.
constexpr std::size_t kLongestPart = 100'000;

/// dash and BusyBox drop variables with names such as `discovery.type`, so the first shell quotes them for `env`. The
/// line of OPSHOST_0 becomes a space, which shows that `tr` and `sed` have worked.
constexpr std::string_view kSaveVariables =
    R"sh({ export OPSHOST_ENV="$(export LC_ALL=C; tr '\n\0' '\1\n' </proc/$$/environ | sed -e 's/^OPSHOST_0=.*//;t' )sh"
    R"sh(-e "/^[A-Za-z_][A-Za-z0-9_]*=/d; s/'/'\\\\''/g; s/.*/'&'/" | tr '\1\n' '\n ')"; } 2>/dev/null; )sh";

std::string script_without_comments() {
  std::string script;
  for (const auto range : std::views::split(embedded_file("internal/between_marks.sh").text, '\n')) {
    const std::string_view line(range);
    if (!line.empty() && !line.starts_with('#')) script.append(line).push_back('\n');
  }
  return script;
}

std::string in_single_quotes(std::string_view word) {
  std::string text = "'";
  for (const char letter : word) {
    if (letter == '\'') text += R"('\')";
    text += letter;
  }
  return text + "'";
}

/// Cuts between characters, because Docker takes only valid UTF-8.
std::vector<std::string> parts_of(std::string_view script) {
  std::vector<std::string> parts;
  while (!script.empty()) {
    std::size_t size = std::min(script.size(), kLongestPart);
    for (int i = 0; i < 3 && size < script.size() && (static_cast<unsigned char>(script[size]) & 0xC0U) == 0x80U; ++i)
      --size;
    parts.emplace_back(script.substr(0, size));
    script.remove_prefix(size);
  }
  return parts;
}

}  // namespace

std::string new_mark() {
  std::random_device random;
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string mark;
  while (mark.size() < 32) {
    auto bits = random();
    for (int i = 0; i < 8; ++i, bits >>= 4U) mark += kDigits[bits % kDigits.size()];
  }
  return mark;
}

// The first shell has `argv` only for the engine's records. A second one replaces it, because `pgrep -f` and `pkill -f`
// would otherwise find their own pattern in the command line of their parent.
MarkedCommand between_marks(const std::vector<std::string>& argv, const std::string& mark,
                            std::optional<std::size_t> input_size) {
  static const std::string kRunBetweenMarks = script_without_comments();
  std::string script = "set --";
  for (const auto& word : argv) script += " " + in_single_quotes(word);
  script += "\nOPSHOST_MARK=" + mark + " OPSHOST_INPUT=" + (input_size ? std::to_string(*input_size) : "") + "\n";
  script += kRunBetweenMarks;
  MarkedCommand command{.argv = {kFirstShell.begin(), kFirstShell.end()}, .env = {}};
  command.argv.insert(command.argv.end(), argv.begin(), argv.end());
  std::string names = "OPSHOST_0";
  std::string values;
  for (auto& part : parts_of(script)) {
    const auto name = "OPSHOST_" + std::to_string(command.env.size() + 1);
    names += " " + name;
    values += "$" + name;
    command.env[name] = std::move(part);
  }
  command.env["OPSHOST_0"] =
      std::string(kSaveVariables) + "exec " + std::string(kShell) + " -c 'eval \"unset " + names + ";" + values + "\"'";
  return command;
}

std::vector<std::string> without_marks(std::vector<std::string> command) {
  if (std::ranges::equal(command | std::views::take(kFirstShell.size()), kFirstShell))
    command.erase(command.begin(), command.begin() + kFirstShell.size());
  return command;
}

MarkedOutput::MarkedOutput(const std::string& mark, bool has_terminal)
    : mark_(kMarkLead + mark), has_terminal_(has_terminal) {}

std::string MarkedOutput::feed(bool is_stderr, std::string_view bytes) {
  Stream& stream = streams_.at(is_stderr ? 1 : 0);
  stream.held += bytes;
  std::string_view rest = stream.held;
  std::string passed;
  for (std::size_t at = rest.find(mark_); at != std::string_view::npos; at = rest.find(mark_)) {
    passed += rest.substr(0, at);
    rest.remove_prefix(at + mark_.size());
    ++stream.marks;
  }
  if (stream.marks == 0 && rest.size() < kLongestPart) return passed;
  const std::size_t lead = rest.find(kMarkLead, rest.size() - std::min(rest.size(), mark_.size()));
  std::size_t end = lead == std::string_view::npos ? rest.size() : rest.rfind(kMarkLead);
  if (!mark_.starts_with(rest.substr(end))) end = rest.size();
  passed += rest.substr(0, end);
  stream.held = std::string(rest.substr(end));
  return passed;
}

std::string MarkedOutput::finish(bool is_stderr) {
  auto held = std::exchange(streams_.at(is_stderr ? 1 : 0).held, {});
  // After the end, the engine may cut one of the further marks.
  return is_complete() && mark_.starts_with(held) ? std::string() : held;
}

bool MarkedOutput::is_complete() const {
  return has_terminal_ ? streams_[0].marks > 2 : streams_[0].marks > 1 && streams_[1].marks > 1;
}

// An empty stdout proves nothing: the connection may have been lost before the first mark.
bool MarkedOutput::was_refused(std::int64_t exit_code) const {
  const bool has_no_mark = streams_[0].marks + streams_[1].marks == 0;
  // Docker refuses on stdout, and Podman on stderr. Where the engine cannot set variables, `env` starts the shell.
  const std::string& errors = streams_[1].held;
  const bool has_refusal =
      !mark_.starts_with(streams_[0].held) || errors.starts_with(kPodmanRefusal) || errors.starts_with("env: ");
  return (exit_code == 126 || exit_code == 127) && has_no_mark && has_refusal;
}

bool MarkedOutput::lacks_shell() const {
  return streams_.at(streams_[1].held.starts_with(kPodmanRefusal) ? 1 : 0).held.contains(kShell);
}

}  // namespace opshost::place
