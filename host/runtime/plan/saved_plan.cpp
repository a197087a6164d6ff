#include "host/runtime/plan/saved_plan.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/secrets/credentials.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/without_credentials.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/journal/records.hpp"
#include "host/runtime/plan/batch_form.hpp"
#include "host/runtime/plan/planned_form.hpp"
#include "host/runtime/plan/signed_form.hpp"
#include "host/runtime/plan/text_parts.hpp"

namespace opshost::gate {

namespace {

class Saver {
 public:
  Saver(const Plan& plan, const std::vector<std::string>& unknowns, const PageNotes& notes)
      : plan_(plan),
        texts_(unknowns, plan.differing(), PlanClock(notes.clock)),
        withheld_(notes.withheld),
        batches_(notes.batches),
        diffs_(notes.diffs.begin(), notes.diffs.end()) {}

  [[nodiscard]] bool has_withheld(const std::string& text) const {
    return std::ranges::any_of(withheld_, [&text](const auto& value) { return text.contains(value); });
  }

  ValueList changes() {
    ValueList documents;
    for (const auto& change : plan_.changes()) documents.emplace_back(document_of(change));
    return documents;
  }

  /// The steps that may do more than the plan has: an undo, and a clean-up. A plan sees only the way on which all goes
  /// well, and what a clean-up has to put back depends on where the run fails.
  [[nodiscard]] ValueList steps() const {
    ValueList documents;
    for (const auto& [path, step] : plan_.steps()) {
      ValueMap fields{{"path", journal::bytes_form(redact(path, TextKind::stored))}};
      if (step.can_be_undone) fields.emplace_back("undo", true);
      if (step.is_cleanup) fields.emplace_back("open", true);
      if (fields.size() > 1) documents.emplace_back(std::move(fields));
    }
    return documents;
  }

  [[nodiscard]] ValueList questions() const {
    ValueList documents;
    for (const auto& question : plan_.questions()) {
      ValueMap fields{{"path", redact(question.path, TextKind::stored)},
                      {"kind", question.kind},
                      {"text", safe_line(question.text)}};
      if (!question.answer.empty()) {
        fields.emplace_back("answer", safe_line(question.answer));
        fields.emplace_back("by", question.by.empty() ? "assumed" : question.by);
      }
      documents.emplace_back(std::move(fields));
    }
    return documents;
  }

  [[nodiscard]] bool has_times() const { return has_times_; }
  [[nodiscard]] std::vector<std::string> take_open() && { return std::move(open_); }

 private:
  [[nodiscard]] std::string safe_line(const std::string& text) const {
    auto safe = without_credentials(redact(text));
    for (const auto& value : withheld_) {
      for (auto at = safe.find(value); at != std::string::npos; at = safe.find(value, at + kAnySecret.size()))
        safe.replace(at, value.size(), kAnySecret);
    }
    return safe;
  }

  [[nodiscard]] bool contains_withheld(const Value& value) const {
    if (const auto* list = value.get_if<ValueList>())
      return std::ranges::any_of(*list, [this](const Value& element) { return contains_withheld(element); });
    if (const auto* map = value.get_if<ValueMap>())
      return std::ranges::any_of(*map, [this](const auto& field) { return contains_withheld(field.second); });
    const auto* text = value.get_if<std::string>();
    return text != nullptr && has_withheld(*text);
  }

  /// Replaces the texts that have the value of a withheld parameter by their digests.
  void withhold(Value& form, bool is_part = false) const {
    if (const auto* text = form.get_if<std::string>(); text != nullptr && has_withheld(*text)) {
      form = is_part ? part_digest(*text) : text_digest(*text);
    } else if (auto* list = form.get_if<ValueList>()) {
      for (auto& element : *list) withhold(element, is_part);
    } else if (auto* map = form.get_if<ValueMap>(); map != nullptr && form.field("sha256") == nullptr) {
      for (auto& [name, element] : *map) {
        // A table of the script may have a field of this name, too.
        auto* timed = name == kTimedText ? element.get_if<ValueMap>() : nullptr;
        if (timed != nullptr && !timed->empty()) withhold(timed->front().second, true);
        if (name == kTextParts || !name.starts_with('$')) withhold(element, name == kTextParts);
      }
    }
  }

  /// Content with a value that only the run has cannot give the same diff there.
  void add_diff(ValueMap& fields, std::size_t number, bool is_open) const {
    const auto found = diffs_.find(std::to_string(number));
    if (found == diffs_.end()) return;
    const auto* compared = found->second.field("compared");
    fields.emplace_back("diff", ValueMap{{"file", text_field(found->second, "file")},
                                         {"lines", text_field(found->second, "lines")},
                                         {"compared", !is_open && compared != nullptr && *compared == Value(true)}});
  }

  ValueMap document_of(const Plan::Change& change) {
    const bool in_batches = std::ranges::contains(batches_, change.step);
    // Without its numbers, withhold() would not find the value.
    const bool is_sensitive = change.sensitive || (in_batches && contains_withheld(change.arguments));
    PlannedForm form(texts_, change.differing, is_sensitive, in_batches);
    const auto& [subject, content, file, sha256] = change.compared;
    const auto& where = subject.empty() ? change.subject : subject;
    // The address of a web hook is a secret by itself.
    const bool is_secret_address = where.starts_with("web server") && recorded_line(where) != where;
    // A place that only the run knows is named after an argument, which tells the same.
    const bool has_no_unknown = texts_.find_in(change.path, change.differing).names.empty();
    const bool is_known_path = has_no_unknown && !texts_.find_with_times(change.path, false);
    const auto target = in_batches && has_no_unknown ? batch_form::subject(where, change.path) : where;
    ValueMap fields{{"number", static_cast<std::int64_t>(change.number)},
                    {"says", safe_line(change.words().text)},
                    {"function", change.function},
                    {"effect", effect_name(change.effect)},
                    {"subject", is_secret_address ? form.document(target) : form.name(target)}};
    if (!change.path.empty() && is_known_path && !is_secret_address) {
      const auto path = signed_path(change.subject, change.path);
      fields.emplace_back("path", journal::bytes_form(in_batches ? batch_form::text(path) : path));
    }
    if (in_batches) fields.emplace_back(batch_form::kField, true);
    fields.emplace_back("arguments", form.arguments(change.function, change.arguments));
    withhold(fields.back().second);
    if (!content.empty()) fields.emplace_back("content", form.document(content));
    if (!file.empty()) fields.emplace_back("file", sha256.empty() ? form.unknown("content of " + file) : Value(sha256));
    add_diff(fields, change.number, in_batches || !form.open().empty() || form.has_times());
    has_times_ = has_times_ || form.has_times();
    if (!change.step.empty()) fields.emplace_back("step", journal::bytes_form(redact(change.step, TextKind::stored)));
    fields.emplace_back("at", change.at);
    if (change.unless_so) fields.emplace_back("unless_so", true);
    add_order(fields, change);
    // The page of the plan has the names of the steps, and no numbers.
    const auto label = change.step.empty() ? "change " + std::to_string(change.number)
                                           : "in the step \"" + safe_line(change.step) + "\"";
    for (const auto& name : form.open()) open_.push_back(label + ": " + name);
    return fields;
  }

  /// Behind a fan-out, each change of the next one comes after the same ones.
  void add_order(ValueMap& fields, const Plan::Change& change) {
    const auto [first, is_new] = first_behind_.emplace(change.comes_after, change.number);
    if (!is_new) {
      fields.emplace_back("beside", static_cast<std::int64_t>(first->second));
      return;
    }
    ValueList before;
    for (const auto number : *change.comes_after) before.emplace_back(static_cast<std::int64_t>(number));
    fields.emplace_back("comes_after", std::move(before));
  }

  const Plan& plan_;
  TextsOfRun texts_;
  const std::vector<std::string>& withheld_;
  const std::vector<std::string>& batches_;
  std::map<std::string, Value> diffs_;
  std::map<ChangeNumbers, std::size_t> first_behind_;  ///< list of `comes_after` -> the first change that has it
  std::vector<std::string> open_;
  bool has_times_ = false;
};

/// One element of a list a line, so that two plans can be compared with `diff`.
std::string file_text(const ValueMap& fields) {
  std::string text = "{";
  for (const auto& [name, value] : fields) {
    text += (text.size() == 1 ? "\n  " : ",\n  ") + json_text(name) + ": ";
    const auto* list = value.get_if<ValueList>();
    if (list == nullptr || list->empty()) {
      text += json_text(value);
      continue;
    }
    std::string elements;
    for (const auto& element : *list) elements += (elements.empty() ? "" : ",") + ("\n    " + json_text(element));
    text += "[" + elements + "\n  ]";
  }
  return text + "\n}\n";
}

}  // namespace

bool begins_as_plan(const std::string& path) {
  std::string beginning(256, '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(beginning.data(), static_cast<std::streamsize>(beginning.size()));
  std::erase(beginning, '\0');  // of UTF-16 and UTF-32
  // "changes" comes first if a formatter has sorted the keys.
  return beginning.contains(kPlanFormatName) || beginning.find("\"changes\"") < 32;
}

ValueMap checksums_of(const ValueMap& fields) {
  constexpr std::size_t kDigits = 8;
  ValueMap checksums;
  for (const auto& [name, value] : fields) {
    if (name != kPlanChecksums) checksums.emplace_back(name, sha256_hex(json_text(value)).substr(0, kDigits));
  }
  return checksums;
}

SavedPlan save_plan(const Plan& plan, const Value& page, const std::vector<std::string>& unknowns,
                    const ValueList& files, const Value& inputs, const Value& command, const PageNotes& notes) {
  Saver saver(plan, unknowns, notes);
  const auto& about = plan.about();
  ValueMap parameters;
  for (const auto& [flag, value] : signed_parameters(about)) {
    const bool is_withheld = !value.starts_with("SHA-256 ") && saver.has_withheld(value);
    parameters.emplace_back(flag, journal::bytes_form(is_withheld ? "SHA-256 " + sha256_hex(value) : value));
  }
  std::error_code ignored;
  const auto version = command.field("resume") == nullptr ? kPlanFormatOfNewRun : kPlanFormat;
  ValueMap fields{
      {"format", kPlanFormatName}, {"version", version}, {"procedure", journal::bytes_form(about.procedure)}};
  if (!about.is_script) fields.emplace_back("summary", about.summary);
  fields.emplace_back("parameters", std::move(parameters));
  fields.emplace_back("folder", journal::bytes_form(std::filesystem::current_path(ignored).string()));
  if (!command.is_null()) fields.emplace_back("command", journal::to_journal_form(command));
  fields.emplace_back("files", files);
  if (!inputs.is_null()) fields.emplace_back("inputs", journal::to_journal_form(inputs));
  fields.emplace_back("page", page);
  fields.emplace_back("changes", saver.changes());
  fields.emplace_back("steps", saver.steps());
  fields.emplace_back("questions", saver.questions());
  fields.emplace_back("exact", plan.exact());
  // As it reads back: 2.0 becomes 2.
  auto document = parse_json(json_text(Value(fields))).value_or(ValueMap());
  auto& read_back = *document.get_if<ValueMap>();
  fields.emplace_back(kPlanChecksums, checksums_of(read_back));
  read_back.push_back(fields.back());
  fields.emplace_back(kPlanDigest, sha256_hex(json_text(document)));
  const bool has_times = saver.has_times();
  return {.text = file_text(fields), .open = std::move(saver).take_open(), .has_times = has_times};
}

}  // namespace opshost::gate
