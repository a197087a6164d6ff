// vrrp_script, the entries of track_script, and commands.
#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "bindings/keepalived/meaning.hpp"

namespace opshost::keepalived {

namespace {

constexpr std::int64_t kMostWeight = 253;
constexpr std::int64_t kMostSeconds = 1'000'000;

/// Reads "weight 5 reverse" behind the name. False: there is no weight.
bool read_weight(const Findings& findings, const Statement& statement, Tracked& tracked) {
  if (statement.words.size() == 1) return false;
  std::int64_t weight = 0;
  const std::string& text = statement.word(2);
  const auto read = std::from_chars(text.data(), text.data() + text.size(), weight);
  const bool is_number = !text.empty() && read.ec == std::errc() && read.ptr == text.data() + text.size();
  if (statement.word(1) != "weight" || !is_number || std::abs(weight) > kMostWeight) {
    findings.add(statement, "ignored_entry", Severity::error,
                 "keepalived ignores \"" + tracked.name + "\", because " + describe(Value(statement.word(1))) +
                     " follows; write `" + tracked.name + " weight NUMBER`, from -253 to 253, or the name alone");
    return false;
  }
  tracked.weight = weight;
  tracked.reverse = statement.word(3) == "reverse";
  return true;
}

template <class Add>
void each_entry(const Findings& findings, std::size_t block, const Add& add) {
  findings.tree().each(block, [&](std::size_t, const Statement& statement) {
    if (statement.kind == StatementKind::statement && !statement.words.empty()) add(statement);
  });
}

/// A script counts only below its definition.
void check_is_above(const Findings& findings, const Statement& entry, std::size_t block,
                    const Surroundings::Script* script) {
  const std::string& name = entry.keyword();
  if (script == nullptr && findings.tree().is_whole) {
    findings.add(
        entry, "not_tracked", Severity::error,
        "there is no vrrp_script \"" + name + "\", so keepalived ignores the entry; add it, above the instance");
  } else if (script != nullptr && script->position > block) {
    findings.add(entry, "not_tracked", Severity::error,
                 "keepalived ignores the entry, because vrrp_script \"" + name + "\" is defined after it, in line " +
                     std::to_string(script->line) + "; move it above the instance");
  }
}

/// The value of `interval` or `timeout`.
std::optional<Duration> read_script_time(const Findings& findings, const Statement& statement) {
  constexpr double kMilliseconds = 1000;
  const std::string& text = statement.word(1);
  double seconds = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), seconds, std::chars_format::fixed);
  const bool is_number = read.ec == std::errc() && read.ptr == text.data() + text.size();
  if (is_number && text.contains('.') && seconds * kMilliseconds >= 1 && seconds <= kMostSeconds) {
    findings.add(statement, "wrong_value", Severity::warning,
                 "\"" + statement.keyword() + "\" is " + text +
                     ", and keepalived before 2.3.2 has whole seconds only; write a whole number",
                 "2.3.2");
    return std::chrono::milliseconds(std::llround(seconds * kMilliseconds));
  }
  const auto whole = findings.number(statement, 0, kMostSeconds, "write a number in that range");
  if (!whole) return std::nullopt;
  return std::chrono::seconds(std::max<std::int64_t>(*whole, 1));
}

}  // namespace

std::vector<std::string> read_command(const Findings& findings, const Statement& statement) {
  const auto line = findings.value(statement);
  if (!line) return {};
  if (statement.words.size() > 2) {
    findings.add(statement, "ignored_arguments", Severity::warning,
                 "keepalived runs the program without its arguments; put the whole command in quotes (\")");
  }
  std::vector<std::string> command;
  for (auto& word : command_words(*line).words) command.push_back(std::move(word.text));
  return command;
}

void read_tracked_scripts(const Findings& findings, std::size_t block, const Surroundings& surroundings,
                          std::vector<Tracked>& tracked) {
  each_entry(findings, block, [&](const Statement& entry) {
    Tracked script{.name = entry.keyword(), .line = entry.line};
    const auto found = surroundings.scripts.find(script.name);
    const auto* definition = found == surroundings.scripts.end() ? nullptr : &found->second;
    if (!read_weight(findings, entry, script) && definition != nullptr) {
      script.weight = definition->weight;
      script.reverse = definition->reverse;
    }
    check_is_above(findings, entry, block, definition);
    tracked.push_back(std::move(script));
  });
}

void read_tracked_interfaces(const Findings& findings, std::size_t block, std::vector<Tracked>& tracked) {
  each_entry(findings, block, [&](const Statement& entry) {
    Tracked interface{.name = entry.keyword(), .line = entry.line};
    read_weight(findings, entry, interface);
    tracked.push_back(std::move(interface));
  });
}

VrrpScript read_script(const Findings& findings, std::size_t position) {
  const Statement& block = findings.tree().statements[position];
  VrrpScript script{.name = block.word(1), .line = block.line, .file = findings.tree().file_of(block)};
  const auto whole = [&](const Statement& statement, std::int64_t low, std::int64_t high) {
    return findings.number(statement, low, high, "write a number in that range");
  };
  findings.tree().each(position, [&](std::size_t, const Statement& statement) {
    if (statement.is("script")) script.command = read_command(findings, statement);
    if (statement.is("user")) script.user = findings.value(statement);
    if (statement.is("interval")) script.interval = read_script_time(findings, statement).value_or(script.interval);
    if (statement.is("timeout")) {
      if (const auto timeout = read_script_time(findings, statement)) script.timeout = timeout;
    }
    if (statement.is("rise")) script.rise = static_cast<std::uint32_t>(whole(statement, 1, kMostSeconds).value_or(1));
    if (statement.is("fall")) script.fall = static_cast<std::uint32_t>(whole(statement, 1, kMostSeconds).value_or(1));
    if (statement.is("weight")) {
      script.weight = whole(statement, -kMostWeight, kMostWeight).value_or(0);
      script.reverse = statement.word(2) == "reverse";
    }
  });
  if (script.command.empty()) {
    findings.add(block, "missing_script", Severity::error,
                 "vrrp_script \"" + script.name + "\" has no \"script\", so keepalived removes it; add the command");
  }
  return script;
}

}  // namespace opshost::keepalived
