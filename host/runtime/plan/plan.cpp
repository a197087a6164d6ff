#include "host/runtime/plan/plan.hpp"

#include <algorithm>
#include <unordered_set>

#include "host/runtime/base/file_effects.hpp"
#include "host/runtime/base/secrets/call_inputs.hpp"
#include "host/runtime/base/secrets/secret_names.hpp"
#include "host/runtime/base/text/text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/gate/scope.hpp"
#include "host/runtime/gate/shown_call.hpp"
#include "host/runtime/plan/downloads.hpp"
#include "host/runtime/plan/texts_of_run.hpp"

namespace opshost::gate {

namespace {

std::string count(std::size_t number, const std::string& noun) {
  return std::to_string(number) + " " + noun + (number == 1 ? "" : "s");
}

std::string indented(std::string_view text, const std::string& indent) {
  std::string lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    lines.append(indent).append(printable(text.substr(0, end))) += '\n';
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return lines;
}

std::string at_end(const std::string& at) { return at.empty() ? "" : "  (" + at + ")"; }

/// True if the diff has every line of the text, so that it has masked none and left out none.
bool shows_whole(std::string_view diff, std::string_view text) {
  std::unordered_set<std::string_view> shown;
  const auto take_line = [](std::string_view& rest) {
    const auto line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    return trimmed(line);
  };
  while (!diff.empty()) {
    const auto line = take_line(diff);
    shown.insert(line);
    if (line.starts_with('+')) shown.insert(trimmed(line.substr(1)));
  }
  while (!text.empty()) {
    if (const auto line = take_line(text); !line.empty() && !shown.contains(line)) return false;
  }
  return true;
}

/// A node's data may be a bare password, so only the page shows it (stdlib/internal/plan/command_input.lua).
ValueList planned_inputs(const std::string& function, const ValueList& arguments) {
  return with_inputs_replaced(function, arguments, [](const std::string& input, CallInput kind) {
    return kind == CallInput::of_node || mentions_secret(input) ? size_of_text(input) : Value(input);
  });
}

/// The text of a file is shown only as far as its diff shows it, because only the diff masks the secrets in it.
ValueList printed_arguments(const Plan::Change& change) {
  constexpr std::size_t kLongestWithoutDiff = 80;
  if (change.sensitive) return hidden_arguments(change.arguments, change.path);
  auto arguments = planned_inputs(change.function, change.arguments);
  const auto position = new_content_position(change.function);
  const bool is_write = position != 0 && position <= arguments.size();
  const auto* text = is_write ? arguments[position - 1].get_if<std::string>() : nullptr;
  if (text == nullptr) return arguments;
  const bool is_shown = change.diff.empty() ? text->size() <= kLongestWithoutDiff && !mentions_secret(*text)
                                            : shows_whole(change.diff, *text);
  if (!is_shown) arguments[position - 1] = size_of_text(*text);
  return arguments;
}

bool same_read(const Plan::StaleRead& one, const Plan::StaleRead& other) {
  return one.change == other.change && one.function == other.function && one.subject == other.subject &&
         one.arguments == other.arguments && one.at == other.at && one.step == other.step &&
         one.in_look == other.in_look;
}

/// True for a read that may look at the destination of a download in a way that misses its copy.
bool may_miss_download(const FunctionInfo& function, const Place& place) {
  if (function.module != "local" || downloads::count() == 0) return false;
  return place.reach == Reach::anything || (function.name == "list" && downloads::has_any_in(place.path));
}

}  // namespace

const Words& Plan::Change::words() const {
  const Words* words = &says;
  // Of nested functions the outermost one says best what its only change is for.
  for (const auto* call = caller.get(); call != nullptr && call->changes == 1; call = call->outer.get()) {
    words = &call->words;
  }
  return *words;
}

std::size_t Plan::add_change(const FunctionInfo& function, const journal::Intent& intent, bool unless_so,
                             const std::shared_ptr<WordsOfCaller>& caller) {
  const auto number = changes_.size() + 1;
  for (auto* outer = caller.get(); outer != nullptr; outer = outer->outer.get()) ++outer->changes;
  lines_.push_back({Line::Kind::change, changes_.size()});
  const auto said = intent.sensitive ? ValueList() : planned_inputs(function.qualified(), intent.arguments);
  changes_.push_back({.number = number,
                      .function = function.qualified(),
                      .effect = function.effect,
                      .subject = intent.subject,
                      .arguments = intent.arguments,
                      .at = intent.at,
                      .step = intent.step,
                      .unless_so = unless_so,
                      .place = place_of(function, intent.subject, intent.path),
                      .path = intent.path,
                      .sensitive = intent.sensitive,
                      .compared = intent.compared,
                      .says = words_of(function, said, intent.subject),
                      .caller = caller,
                      .comes_after = order_.add(number),
                      .differing = std::exchange(differing_next_, {})});
  return number;
}

void Plan::note_differing(std::string text) {
  auto& known = is_distinct(text) ? differing_ : differing_next_;
  // Loops that wait ask for the time again and again.
  if (known.empty() || known.back() != text) known.push_back(std::move(text));
}

void Plan::add_remark(std::string path, std::string text, std::size_t behind, RemarkKind kind) {
  lines_.push_back({Line::Kind::remark, remarks_.size()});
  if (behind != 0) text += std::to_string(behind);
  remarks_.push_back({std::move(path), std::move(text), changes_.size(), behind, kind});
}

void Plan::add_failed_read(const std::string& path, const std::string& error, bool may_be_cured) {
  auto text = "a read fails now: " + error +
              (may_be_cured ? "; an earlier change on its target may cure that"
                            : "; no earlier change is on its target, so the run probably fails here");
  const auto is_same = [&](const Remark& remark) { return remark.text == text && remark.path == path; };
  if (std::ranges::any_of(remarks_, is_same)) return;
  add_remark(path, std::move(text), 0, RemarkKind::failed_read);
  remarks_.back().error = error;
  remarks_.back().may_be_cured = may_be_cured;
}

void Plan::add_question(Question question, std::string remark) {
  add_remark(question.path, std::move(remark), 0,
             question.kind == "manual" ? RemarkKind::by_hand : RemarkKind::question);
  questions_.push_back(std::move(question));
}

void Plan::add_unknown(std::string path, std::string because, std::string at) {
  lines_.push_back({Line::Kind::unknown, unknowns_.size()});
  unknowns_.push_back({std::move(path), std::move(because), std::move(at)});
}

std::size_t Plan::add_read(const FunctionInfo& function, const journal::Intent& intent, const Scope* scope) {
  const auto place = place_of(function, intent.subject, intent.path);
  // The script never gets what stdlib/internal/plan/write_preview.lua reads, so the plan stays exact.
  if (scope != nullptr && scope->look && scope->filled == std::vector<std::string>{"preview"}) {
    scope->look->stale = first_change_concerning(place);
    return 0;
  }
  const bool in_look = scope != nullptr && scope->read_only;
  if (scope != nullptr && scope->look) scope->look->add(place);
  const auto change = first_change_concerning(place);
  if (change == 0 && !may_miss_download(function, place)) return 0;
  if (change != 0 && scope != nullptr && scope->look) scope->look->note_stale(change);
  StaleRead read{.change = change,
                 .function = function.qualified(),
                 .subject = intent.subject,
                 .arguments = intent.sensitive ? hidden_arguments(intent.arguments, intent.path) : intent.arguments,
                 .at = intent.at,
                 .step = intent.step,
                 .in_look = in_look};
  if (!in_look && intent.step.empty()) rely_on(change);
  const bool known = std::any_of(stale_reads_.begin(), stale_reads_.end(),
                                 [&read](const StaleRead& earlier) { return same_read(earlier, read); });
  if (known) return change;
  if (!in_look) lines_.push_back({Line::Kind::read, stale_reads_.size()});
  stale_reads_.push_back(std::move(read));
  return change;
}

std::size_t Plan::first_change_concerning(const Place& read) const {
  const auto found = std::find_if(changes_.begin(), changes_.end(),
                                  [&read](const Change& change) { return concerns(change.place, read); });
  return found == changes_.end() ? 0 : found->number;
}

bool Plan::may_alter_file(const std::string& file) const {
  const auto place = place_of(FunctionInfo(), std::string(kThisMachine), file);
  return std::any_of(changes_.begin(), changes_.end(), [&place](const Change& change) {
    const auto saved = change.arguments.empty() ? "" : text_field(change.arguments.back(), "stdout_file");
    if (!saved.empty() && concerns(place_of(FunctionInfo(), std::string(kThisMachine), saved), place)) return true;
    return change.subject.starts_with(kThisMachine) && concerns(change.place, place);
  });
}

std::size_t Plan::first_change_behind(const Look& look) const {
  std::size_t first = relies_on_;
  for (const auto& read : look.reads) {
    const auto change = first_change_concerning(read);
    if (change != 0 && (first == 0 || change < first)) first = change;
  }
  return first;
}

std::size_t Plan::keep(std::shared_ptr<const Look> look) {
  kept_looks_.push_back(std::move(look));
  return kept_looks_.size() - 1;
}

void Plan::rely_on(std::size_t change) {
  if (change != 0 && (relies_on_ == 0 || change < relies_on_)) relies_on_ = change;
}

/// Builds the text: one line for each entry, indented below its step.
class Plan::Text {
 public:
  void add(const Change& change) {
    const auto indent = begin(change.step);
    if (const auto setting = settings_.extract(change.step)) text_ += indented(setting.mapped(), indent);
    text_ += indent + std::to_string(change.number) + ". " + (change.effect == Effect::destroy ? "destroy " : "") +
             whole_call_text(change.function, printed_arguments(change), change.subject) +
             (change.unless_so ? ", unless already done by then" : "") + at_end(change.at) + "\n" +
             indented(change.diff, indent + "   ");
  }
  void add(const Remark& remark) {
    // The remarks of guards would come between a setting and its call.
    if (remark.kind == RemarkKind::setting) {
      settings_[remark.path] = remark.text;
      return;
    }
    if (remark.kind == RemarkKind::failed_read) {
      const auto indent = begin(remark.path);
      text_ += indented(remark.text, indent);
      return;
    }
    text_ += remark.path + ": " + remark.text + "\n";
    path_ = remark.path;
  }
  void add(const StaleRead& read) {
    const auto cause = read.change == 0 ? std::string("the download") : "change " + std::to_string(read.change);
    text_ += begin(read.step) + "as read before " + cause + ": " +
             call_text(read.function, read.arguments, read.subject) + at_end(read.at) + "\n";
  }
  void add(const Unknown& unknown) {
    text_ += begin(unknown.path) + "unknown from here, because " + unknown.because + at_end(unknown.at) + "\n";
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  /// Returns the indent.
  std::string begin(const std::string& path) {
    if (path != path_ && !path.empty()) text_ += path + ":\n";
    path_ = path;
    return path.empty() ? "" : "  ";
  }

  /// By step: the remark that names the setting of its next change.
  std::map<std::string, std::string> settings_;
  std::string text_;
  std::string path_;
};

std::string Plan::text() const {
  Text lines;
  for (const auto& line : lines_) {
    switch (line.kind) {
      case Line::Kind::change:
        lines.add(changes_[line.index]);
        break;
      case Line::Kind::remark:
        lines.add(remarks_[line.index]);
        break;
      case Line::Kind::read:
        lines.add(stale_reads_[line.index]);
        break;
      case Line::Kind::unknown:
        lines.add(unknowns_[line.index]);
        break;
    }
  }
  return lines.text() + conclusion() + "\n";
}

std::string Plan::conclusion() const {
  const auto tasks = static_cast<std::size_t>(std::ranges::count(questions_, "manual", &Question::kind));
  const auto changes = changes_.empty() ? "no changes" : count(changes_.size(), "change");
  return (tasks == 0 ? changes : (changes_.empty() ? "" : changes + ", ") + count(tasks, "manual task")) +
         (downloads::count() == 0 ? "" : ", " + count(downloads::count(), "download")) +
         (exact() ? "; the plan is exact"
                  : "; the plan is not exact: " + count(unknowns_.size(), "unknown") + ", " +
                        count(stale_reads_.size(), "read") + " a change may alter");
}

namespace {

ValueMap about_fields(const About& about) {
  ValueMap parameters;
  for (const auto& [flag, value] : about.parameters) parameters.emplace_back(flag, value);
  ValueMap fields{{"procedure", about.procedure}, {"summary", about.summary}};
  if (!about.source.empty()) fields.emplace_back("source", about.source);
  fields.emplace_back("parameters", std::move(parameters));
  return fields;
}

ValueList question_documents(const std::vector<Plan::Question>& questions) {
  ValueList documents;
  for (const auto& question : questions) {
    ValueMap fields{{"path", question.path}, {"kind", question.kind}, {"text", question.text}};
    if (!question.answer.empty()) {
      fields.emplace_back("answer", question.answer);
      fields.emplace_back("by", question.by.empty() ? "assumed" : question.by);
    }
    documents.emplace_back(std::move(fields));
  }
  return documents;
}

}  // namespace

Value Plan::document() const {
  ValueList changes;
  for (const auto& change : changes_) {
    changes.emplace_back(ValueMap{{"number", static_cast<std::int64_t>(change.number)},
                                  {"function", change.function},
                                  {"effect", effect_name(change.effect)},
                                  {"subject", change.subject},
                                  {"arguments", printed_arguments(change)},
                                  {"at", change.at}});
    auto& fields = *changes.back().get_if<ValueMap>();
    if (!change.step.empty()) fields.emplace_back("step", change.step);
    if (change.unless_so) fields.emplace_back("unless_so", true);
    if (!change.diff.empty()) fields.emplace_back("diff", change.diff);
    if (!about_.is_script) fields.emplace_back("says", change.words().text);
  }
  ValueList remarks;
  for (const auto& remark : remarks_) {
    remarks.emplace_back(ValueMap{
        {"path", remark.path}, {"text", remark.text}, {"after_change", static_cast<std::int64_t>(remark.after)}});
  }
  ValueList reads;
  for (const auto& read : stale_reads_) {
    reads.emplace_back(ValueMap{{"before_change", static_cast<std::int64_t>(read.change)},
                                {"function", read.function},
                                {"arguments", without_password_input(read.arguments)},
                                {"at", read.at}});
    if (!read.step.empty()) reads.back().get_if<ValueMap>()->emplace_back("step", read.step);
  }
  ValueList unknowns;
  for (const auto& unknown : unknowns_) {
    unknowns.emplace_back(ValueMap{{"because", unknown.because}, {"at", unknown.at}});
    if (!unknown.path.empty()) unknowns.back().get_if<ValueMap>()->emplace_back("path", unknown.path);
  }
  ValueMap document{{"changes", std::move(changes)},
                    {"stale_reads", std::move(reads)},
                    {"unknowns", std::move(unknowns)},
                    {"exact", exact()}};
  if (!remarks_.empty()) document.emplace_back("remarks", std::move(remarks));
  if (!about_.is_script) {
    for (auto& field : about_fields(about_)) document.push_back(std::move(field));
    document.emplace_back("questions", question_documents(questions_));
  }
  return document;
}

}  // namespace opshost::gate
