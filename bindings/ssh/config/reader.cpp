#include "bindings/ssh/config/reader.hpp"

#include <glob.h>

#include <algorithm>
#include <utility>

#include "bindings/ssh/config/keywords.hpp"
#include "bindings/ssh/config/match.hpp"
#include "bindings/ssh/config/wildcard.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/base/text/wildcard.hpp"

namespace opshost::ssh {

namespace {

constexpr const char* kSystemFolder = "/etc/ssh/";
/// Maximum nesting of Include, against files that include each other.
constexpr int kMostDepth = 16;

bool begins_block(const ConfigLine& line) { return line.keyword == "host" || line.keyword == "match"; }

}  // namespace

Error config_refusal(const std::string& place, const std::string& why) { return {"ssh.config", place + ": " + why}; }

ConfigReader::ConfigReader(const ConfigRequest& request, const ThisMachine& machine)
    : request_(request), machine_(machine) {
  for (const std::string& option : request.options) {
    add_setting(read_config_line(option), "options " + describe(Value(option)));
  }
}

void ConfigReader::read_files() {
  if (!request_.file) {
    read_file(machine_.home + "/.ssh/config", {.guarded = true, .of_system = false});
    read_file(std::string(kSystemFolder) + "ssh_config", {.guarded = false, .of_system = true});
    return;
  }
  if (*request_.file == "none") return;
  const std::string path = with_home(*request_.file, machine_);
  if (!read_file(path, {})) throw Error("ssh.config", path + " cannot be read: " + why_unread());
}

void ConfigReader::set_host(const std::string& host) {
  host_ = host;
  first_["hostname"] = {{host}, ""};
}

const ConfigSetting* ConfigReader::first(const std::string& keyword) const {
  const auto found = first_.find(keyword);
  return found == first_.end() ? nullptr : &found->second;
}

std::vector<ConfigSetting> ConfigReader::added(const std::string& keyword) const {
  const auto found = added_.find(keyword);
  return found == added_.end() ? std::vector<ConfigSetting>() : found->second;
}

TokenSource ConfigReader::known() const {
  TokenSource known{.original_host = request_.host, .host = host_.empty() ? request_.host : host_};
  if (const ConfigSetting* name = first("hostname"); name != nullptr && host_.empty()) {
    known.host = with_tokens(name->word(), {{'h', request_.host}});
  }
  const ConfigSetting* port = first("port");
  const auto number = request_.port ? request_.port : port == nullptr ? std::nullopt : port_of(port->word());
  known.port = std::to_string(number.value_or(22));
  const ConfigSetting* user = first("user");
  known.user = request_.user.value_or(user == nullptr ? machine_.user : user->word());
  if (const ConfigSetting* alias = first("hostkeyalias")) known.host_key_alias = alias->word();
  if (const ConfigSetting* jump = first("proxyjump")) {
    std::string last = jump->word().substr(jump->word().rfind(',') + 1);
    last.erase(0, last.find('@') + 1);
    known.jump = lower_case(last) == "none" ? "" : last.substr(0, last.find(':'));
  }
  return known;
}

bool ConfigReader::read_file(const std::string& path, const Source& source) {
  auto text = machine_.read(path, source.guarded);
  if (!text) return false;
  if (const auto problem = decode_text(*text, OtherBytes::keep)) {
    throw Error("ssh.config", place_text(path, problem->place) + ": " + problem->text);
  }
  const Block before = block_;
  if (source.depth == 0) block_ = {};
  std::string_view rest = *text;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const std::size_t end = std::min(rest.find('\n'), rest.size());
    add_line(rest.substr(0, end), path, number, source);
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  // A Match in an included file ends with that file.
  block_ = before;
  return true;
}

void ConfigReader::add_line(std::string_view text, const std::string& path, std::size_t number, const Source& source) {
  const ConfigLine line = read_config_line(text);
  if (line.keyword.empty()) return;
  const std::string place = path + ":" + std::to_string(number);
  check_blanks(text, line, path, number);
  if (begins_block(line) && line.words.empty()) throw config_refusal(place, "has no pattern");
  if (begins_block(line) && line.open_quote) throw config_refusal(place, "has an unclosed quote");
  if (line.keyword == "host") {
    block_ = {source.applies && matches_host_line(line.words), ""};
  } else if (line.keyword == "match") {
    begin_match(line.words, place, source);
  } else if (line.keyword == "include") {
    include(line, place, source);
  } else if (block_.applies) {
    if (line.keyword == "ignoreunknown" && ignored_unknown_.empty()) ignored_unknown_ = lower_case(line.rest);
    refuse_misspelt(line.keyword, place);
    add_setting(line, place);
  }
}

/// Refuses characters that only look like a blank, if they would change the words and so the setting.
void ConfigReader::check_blanks(std::string_view text, const ConfigLine& line, const std::string& path,
                                std::size_t number) const {
  const std::size_t blank = find_false_blank(text);
  if (blank == std::string_view::npos) return;
  const bool decides = begins_block(line) || line.keyword == "include" ||
                       (block_.applies && keyword_kind(line.keyword) != KeywordKind::ignored);
  const std::size_t comment = text.find('#');
  if (!decides || blank > comment) return;
  throw config_refusal(place_text(path, {number, text_place(text, blank).column}),
                       false_blank_problem(text.substr(blank)));
}

/// Unlike other pattern lists, `Host` takes separate words and is case-sensitive.
bool ConfigReader::matches_host_line(const std::vector<std::string>& patterns) const {
  const std::string& host = host_.empty() ? request_.host : host_;
  bool matched = false;
  for (const std::string& pattern : patterns) {
    const bool excludes = pattern.starts_with('!');
    if (!matches_wildcard(excludes ? pattern.substr(1) : pattern, host)) continue;
    if (excludes) return false;
    matched = true;
  }
  return matched;
}

void ConfigReader::begin_match(const std::vector<std::string>& criteria, const std::string& place,
                               const Source& source) {
  wants_last_pass_ = wants_last_pass_ || asks_for_last_pass(criteria);
  block_ = {false, ""};
  if (!source.applies) return;
  const ConfigSetting* tag = first("tag");
  const MatchSubject subject{.known = known(), .tag = tag == nullptr ? "" : tag->word(), .last_pass = !host_.empty()};
  const MatchAnswer answer = match(criteria, subject, machine_);
  block_ = {answer.applies, answer.doubt.empty() ? "" : place + ": " + answer.doubt};
}

void ConfigReader::include(const ConfigLine& line, const std::string& place, const Source& source) {
  if (source.depth >= kMostDepth) throw config_refusal(place, "files include each other recursively");
  for (const std::string& word : line.words) {
    std::string pattern;
    try {
      pattern = with_home(with_variables(word, all_tokens(known(), machine_)), machine_);
    } catch (const Error& error) {
      if (!block_.applies) continue;
      throw config_refusal(place, error.message());
    }
    if (!pattern.starts_with('/')) {
      pattern.insert(0, source.of_system ? std::string(kSystemFolder) : machine_.home + "/.ssh/");
    }
    include_files(pattern, place, source);
  }
}

void ConfigReader::include_files(const std::string& pattern, const std::string& place, const Source& source) {
  glob_t found{};
  std::vector<std::string> files;
  if (glob(pattern.c_str(), 0, nullptr, &found) == 0) files.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  globfree(&found);
  for (const std::string& file : files) {
    const bool applies = source.applies && block_.applies;
    const Source inner{.guarded = true, .of_system = source.of_system, .applies = applies, .depth = source.depth + 1};
    if (!read_file(file, inner) && applies) throw config_refusal(place, file + " cannot be read: " + why_unread());
  }
}

/// ssh refuses unknown keywords. Here they may come from a newer ssh, so only those similar to a relevant keyword are
/// refused.
void ConfigReader::refuse_misspelt(const std::string& keyword, const std::string& place) const {
  if (keyword_kind(keyword) != KeywordKind::unknown || matches_list(ignored_unknown_, keyword)) return;
  const auto nearest = nearest_keyword(keyword);
  if (!nearest || keyword_kind(lower_case(*nearest)) == KeywordKind::ignored) return;
  throw config_refusal(place,
                       describe(Value(keyword)) + " is not a keyword of ssh_config; did you mean " + *nearest + "?");
}

/// True if later lines cannot change this keyword any more.
bool ConfigReader::is_decided(const std::string& keyword) const {
  const auto& settled = request_.settled;
  if (std::ranges::contains(settled, keyword)) return true;
  if ((keyword == "user" && request_.user) || (keyword == "port" && request_.port)) return true;
  // The first of ProxyJump and ProxyCommand wins, except that after `ProxyJump none` the other one still counts.
  const ConfigSetting* jump = first("proxyjump");
  if (keyword == "proxycommand" && jump != nullptr && lower_case(jump->word()) != "none") return true;
  return first_.contains(keyword) || (keyword == "proxyjump" && first_.contains("proxycommand"));
}

void ConfigReader::add_setting(ConfigLine line, const std::string& place) {
  if (line.keyword == "identityfile2") line.keyword = "identityfile";
  if (line.keyword == "dsaauthentication") line.keyword = "pubkeyauthentication";
  const KeywordKind kind = keyword_kind(line.keyword);
  // Kept without any check: it affects neither target, user nor trust.
  if (kind == KeywordKind::ignored && block_.doubt.empty() && !line.words.empty()) {
    first_.try_emplace(line.keyword, ConfigSetting{line.words, place});
    if (line.keyword == "sendenv") added_[line.keyword].push_back({line.words, place});
  }
  if (kind == KeywordKind::ignored || kind == KeywordKind::unknown || is_decided(line.keyword)) return;
  if (!block_.doubt.empty()) {
    throw Error("ssh.config", block_.doubt + "; so it is unclear whether " + place + " counts");
  }
  if (kind == KeywordKind::line) {
    line.words = {line.rest};
    line.open_quote = false;
  }
  if (line.open_quote) throw config_refusal(place, "has an unclosed quote");
  if (line.words.empty() || line.words.front().empty()) throw config_refusal(place, "has no value");
  if (kind != KeywordKind::list && line.words.size() > 1) {
    throw config_refusal(place, "has " + std::to_string(line.words.size()) +
                                    " values and takes one; put quotes around one that has blanks");
  }
  if (kind != KeywordKind::added) {
    first_[line.keyword] = {std::move(line.words), place};
    return;
  }
  std::vector<ConfigSetting>& values = added_[line.keyword];
  const bool is_there =
      std::any_of(values.begin(), values.end(), [&](const ConfigSetting& value) { return value.words == line.words; });
  if (!is_there) values.push_back({std::move(line.words), place});
}

}  // namespace opshost::ssh
