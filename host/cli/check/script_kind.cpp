#include "host/cli/check/script_kind.hpp"

namespace opshost::cli {

ScriptKind kind_of(std::string_view text) {
  const auto at = text.starts_with("return") ? 0 : text.rfind("\nreturn");
  if (at == std::string_view::npos) return ScriptKind::script;
  const auto line = text.substr(at, text.find('\n', at + 1) - at);
  const auto has = [line](std::string_view part) { return line.contains(part); };
  const bool defines_other = has("ensure.define") || has("library.define") || has("ops.ensure") || has("ops.library");
  return has(".define") && !defines_other ? ScriptKind::procedure : ScriptKind::library;
}

std::string summary_of(std::string_view text) {
  constexpr std::string_view kSummary = "summary = \"";
  if (const auto at = text.find(kSummary); at != std::string_view::npos) {
    const auto begin = at + kSummary.size();
    return std::string(text.substr(begin, text.find('"', begin) - begin));
  }
  return text.starts_with("-- ") ? std::string(text.substr(3, text.find('\n') - 3)) : std::string();
}

}  // namespace opshost::cli
