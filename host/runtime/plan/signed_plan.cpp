#include "host/runtime/plan/signed_plan.hpp"

#include <algorithm>
#include <filesystem>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/gate/place.hpp"
#include "host/runtime/journal/history.hpp"
#include "host/runtime/journal/records.hpp"
#include "host/runtime/journal/run_start.hpp"
#include "host/runtime/plan/batch_form.hpp"
#include "host/runtime/plan/checkouts.hpp"
#include "host/runtime/plan/departure.hpp"
#include "host/runtime/plan/made_diffs.hpp"
#include "host/runtime/plan/signed_form.hpp"

namespace opshost::gate {

namespace {

const ValueList& list_in(const Value& document, std::string_view name) {
  static const ValueList none;
  const auto* field = document.field(name);
  const auto* list = field == nullptr ? nullptr : field->get_if<ValueList>();
  return list == nullptr ? none : *list;
}

std::size_t number_in(const Value& value) {
  const auto* number = value.get_if<std::int64_t>();
  return number == nullptr || *number < 0 ? 0 : static_cast<std::size_t>(*number);
}

bool flag_in(const Value& document, std::string_view name) {
  const auto* field = document.field(name);
  const auto* flag = field == nullptr ? nullptr : field->get_if<bool>();
  return flag != nullptr && *flag;
}

bool is_of_batch(const Value& document, std::size_t change) {
  return flag_in(list_in(document, "changes")[change], batch_form::kField);
}

/// A place that only the run knows has none.
std::string key_of_call(const std::string& step, const std::string& function, const std::string& subject) {
  return step + '\n' + function + '\n' + subject;
}

std::string folder_of(const std::string& file) { return std::filesystem::path(file).parent_path().string(); }

std::string quoted(const std::string& text) { return describe(Value(text), 200); }

/// What the plan has not, the run must not have either.
bool fits_or_none(const Value& planned, const std::string& sent) {
  return planned.is_null() ? sent.empty() : fits(planned, sent);
}

}  // namespace

// Reading the document; plan_file.cpp reads the file

SignedPlan::SignedPlan(Value document, std::string name)
    : name_(std::move(name)), document_(std::move(document)), sha256_(sha256_hex(json_text(document_))) {
  about_.procedure = journal::bytes_field(document_, "procedure");
  about_.is_script = document_.field("summary") == nullptr;
  folder_ = journal::bytes_field(document_, "folder");
  if (const auto* parameters = document_.field("parameters"); parameters != nullptr) {
    const auto* fields = parameters->get_if<ValueMap>();
    for (const auto& [flag, value] : fields == nullptr ? ValueMap() : *fields)
      about_.parameters.emplace_back(flag, journal::bytes_from(value));
  }
  read_changes();
  read_steps();
}

void SignedPlan::read_changes() {
  const auto& list = list_in(document_, "changes");
  changes_.reserve(list.size());
  for (const auto& change : list) {
    const auto index = changes_.size();
    const auto field_of = [&change](std::string_view name) {
      const auto* field = change.field(name);
      return field == nullptr ? Value() : *field;
    };
    const auto step = journal::bytes_field(change, "step");
    changes_.push_back({.number = index + 1,
                        .step = step,
                        .function = text_field(change, "function"),
                        .subject = field_of("subject"),
                        .path = journal::bytes_field(change, "path"),
                        .arguments = list_in(change, "arguments"),
                        .content = field_of("content"),
                        .file = field_of("file")});
    by_step_[step].push_back(index);
    calls_[key_of_call(step, changes_.back().function, text_field(change, "subject"))].changes.push_back(index);
    const auto* beside = change.field("beside");
    const auto other = beside == nullptr ? 0 : number_in(*beside);
    if (other >= 1 && other <= index) {
      made_.add_beside(other - 1, journal::reverts(step));
      continue;
    }
    std::vector<std::size_t> before;
    for (const auto& number : list_in(change, "comes_after")) {
      if (number_in(number) >= 1 && number_in(number) <= index) before.push_back(number_in(number) - 1);
    }
    made_.add(std::move(before), journal::reverts(step));
  }
}

void SignedPlan::read_steps() {
  for (const auto& step : list_in(document_, "steps"))
    may_also_[journal::bytes_field(step, "path")] = {.undo = flag_in(step, "undo"), .clean_up = flag_in(step, "open")};
}

void SignedPlan::resume(const journal::History& history) {
  if (const auto* plan = history.plan()) sha256_ = text_field(*plan, "sha256");
  for (const auto& [id, change] : history.changes()) {
    // The number may be that of an earlier plan of the run.
    const bool is_of_plan = change.planned != 0 && change.planned <= changes_.size() &&
                            changes_[change.planned - 1].function == change.function;
    if (is_of_plan && change.sent()) made_diffs::note_sent(change.planned);
  }
  for (const auto number : history.made_before_leaving_plan()) {
    if (number <= changes_.size()) made_.make(number - 1);
  }
}

// Checking changes

/// A new attempt of a step sends its changes again.
void SignedPlan::begin_attempt(const std::string& step, const Scope* scope) {
  if (scope == nullptr || !scope->step) return;
  auto& attempt = attempts_[step];
  if (attempt == scope->step) return;
  attempt = scope->step;
  const auto own = by_step_.find(step);
  if (own == by_step_.end()) return;
  for (const auto index : own->second) made_.forget(index);
}

/// True for a step that may do what the plan could not know: the undo of a planned step, and a planned clean-up.
bool SignedPlan::may_also_do(const std::string& step) const {
  const bool is_undo = journal::is_undo(step);
  const auto known = may_also_.find(is_undo ? step.substr(journal::kUndoStep.size()) : step);
  return known != may_also_.end() && (is_undo ? known->second.undo : known->second.clean_up);
}

/// The Lua files of the run that are not as the plan had them. One that the plan did not need may be new, if it stands
/// beside one that it knows.
std::vector<std::string> SignedPlan::edited_files() const {
  const auto& known = list_in(document_, "files");
  auto edited = journal::changed_libraries(known);
  for (auto& library : edited) library += " has changed since the plan";
  for (const auto& file : loaded_ ? loaded_() : ValueList()) {
    if (text_field(file, "origin") == "built in") continue;
    const auto name = journal::bytes_field(file, "name");
    bool is_new = true;
    bool is_beside = false;
    bool is_same = false;
    for (const auto& other : known) {
      const auto other_name = checkouts::here(journal::bytes_field(other, "name"));
      is_new = is_new && other_name != name;
      is_beside = is_beside || folder_of(other_name) == folder_of(name);
      is_same = is_same || text_field(other, "sha256") == text_field(file, "sha256");
    }
    if (!is_same && !(is_new && is_beside)) edited.push_back(name + " has changed since the plan");
  }
  return edited;
}

/// Why undos and clean-ups are not those that were signed; empty: they are.
std::string SignedPlan::difference_of_run() const {
  if (!differences_.empty()) return differences_.front();
  const auto edited = edited_files();
  return edited.empty() ? std::string() : edited.front();
}

bool SignedPlan::is_planned(const Planned& planned, const Sent& sent) const {
  const auto& content = sent.intent.compared.content;
  return planned.function == sent.intent.function && fits(planned.subject, sent.subject) &&
         (planned.path.empty() || planned.path == sent.path) &&
         fits_or_none(planned.content,
                      is_of_batch(document_, planned.number - 1) ? batch_form::text(content) : content) &&
         fits_or_none(planned.file, sent.intent.compared.sha256) && fits(planned.arguments, sent.arguments);
}

/// The first planned change that this call may be.
std::optional<std::size_t> SignedPlan::find(const Sent& sent) {
  const auto is_over = [this](std::size_t change) { return made_.is_made(change) || made_.is_late(change); };
  std::optional<std::size_t> found;
  for (const auto& subject : {sent.subject, std::string()}) {
    const auto known = calls_.find(key_of_call(sent.step, sent.intent.function, subject));
    if (known == calls_.end()) continue;
    auto& [changes, next, forgotten] = known->second;
    if (std::exchange(forgotten, made_.forgotten()) != made_.forgotten()) next = 0;
    while (next < changes.size() && is_over(changes[next])) ++next;
    for (auto i = next; i < changes.size() && (!found || changes[i] < *found); ++i) {
      if (is_over(changes[i]) || !is_planned(changes_[changes[i]], sent)) continue;
      found = changes[i];
      break;
    }
  }
  return found;
}

void SignedPlan::end_part(const std::string& path) {
  const auto part = open_parts_.find(path);
  if (part != open_parts_.end() && --part->second == 0) open_parts_.erase(part);
}

/// The outermost part around `path` that goes on, and in which `step` is not; empty: none.
std::string SignedPlan::open_part(const std::string& path, const std::string& step) const {
  for (auto end = path.find('/'); !path.empty(); end = path.find('/', end + 1)) {
    auto part = path.substr(0, end);
    const auto is_that_part = [&part](const auto& open) { return checkouts::planned(open.first) == part; };
    const bool is_open =
        open_parts_.contains(part) || (checkouts::has_moved() && std::ranges::any_of(open_parts_, is_that_part));
    if (is_open && !journal::is_within(step, part)) return part;
    if (end == std::string::npos) break;
  }
  return {};
}

/// Two hosts at the same time are not what was signed if the plan has one after the other.
void SignedPlan::check_turn(std::size_t change, const Sent& sent) {
  const auto before = made_.find_open_before(
      change, [&](std::size_t index) { return !open_part(changes_[index].step, sent.step).empty(); });
  if (!before) return;
  const auto call = departure::change_text(sent.intent, sent.arguments);
  first_refused_ = call;
  throw Error("gate.not_planned", "the plan " + name_ + " has " + call + " as change " +
                                      std::to_string(changes_[change].number) + ", after the end of \"" +
                                      open_part(changes_[*before].step, sent.step) +
                                      "\", which is still running; it was not sent");
}

std::optional<std::size_t> SignedPlan::admit(const journal::Intent& intent, const Scope* scope) {
  const auto& subject = intent.compared.subject.empty() ? intent.subject : intent.compared.subject;
  // A further round "reload (2)" of a handler runs inside the part "reload (rounds)", and may repeat its planned
  // changes.
  const auto handler = intent.step.substr(0, intent.step.rfind(" ("));
  const bool is_round = !by_step_.contains(intent.step) && open_parts_.contains(handler + " (rounds)");
  const auto step = redact(is_round ? handler : intent.step, TextKind::stored);
  Sent sent{
      .intent = intent,
      .step = by_step_.contains(step) || may_also_do(step) ? step : checkouts::planned(step),
      .subject = redact(subject, TextKind::stored),
      .path = signed_path(intent.subject, intent.path),
      .arguments = sent_arguments(intent.arguments, scope == nullptr ? std::vector<std::string>() : scope->filled)};
  begin_attempt(sent.step, scope);
  const auto call = [&] { return departure::change_text(intent, sent.arguments); };
  const auto own = by_step_.find(sent.step);
  const bool in_batches = own != by_step_.end() && is_of_batch(document_, own->second.front());
  // A batch may leave out changes, so any sequence of the planned ones is some number of batches.
  for (const auto index : in_batches ? own->second : std::vector<std::size_t>()) made_.forget(index);
  const auto find_planned = [&](Sent candidate) {
    if (!in_batches) return find(candidate);
    candidate.path = batch_form::text(candidate.path);
    candidate.arguments = batch_form::sent_arguments(intent.function, std::move(candidate.arguments));
    // The subject of a path with an unknown value keeps its numbers.
    if (auto found = find(candidate)) return found;
    candidate.subject = batch_form::subject(candidate.subject, redact(intent.path, TextKind::stored));
    return find(candidate);
  };
  if (!first_refused_.empty() && !journal::reverts(intent.step) && !journal::is_leave(step)) {
    throw Error("gate.not_planned", "the run has left the plan " + name_ + " at " + first_refused_ + ", so " + call() +
                                        " was not sent either");
  }
  auto change = in_batches ? find_planned(sent) : find(sent);
  // Paths on other machines stay as they are, also if they begin like the checkout, as /srv/app may.
  const bool is_local = sent.subject.starts_with(kThisMachine);
  if (!change && checkouts::has_moved() && (is_local || !intent.compared.file.empty())) {
    auto arguments = checkouts::planned_value(sent.arguments, is_local ? std::string() : intent.path);
    change = find_planned({.intent = intent,
                           .step = sent.step,
                           .subject = is_local ? checkouts::planned(sent.subject) : sent.subject,
                           .path = is_local ? checkouts::planned(sent.path) : sent.path,
                           .arguments = std::move(*arguments.get_if<ValueList>())});
  }
  if (change) {
    check_turn(*change, sent);
    const auto number = changes_[*change].number;
    if (const auto file =
            made_diffs::file_with_other_diff(list_in(document_, "changes")[*change], number, intent.step)) {
      first_refused_ = call();
      throw Error("gate.not_planned",
                  "the diff of " + departure::file_on_host(*file, intent) + " differs from change " +
                      std::to_string(number) + " of the plan " + name_ +
                      ": that file has changed since the plan, or the plan was edited; it was not sent");
    }
    made_diffs::note_sent(number);
    made_.make(*change);
    return change;
  }
  if (may_also_do(sent.step)) {
    const auto difference = difference_of_run();
    if (difference.empty()) return std::nullopt;
    throw Error("gate.not_planned", "the plan " + name_ + " lets \"" + intent.step +
                                        "\" make further changes only with unchanged files and parameters, but " +
                                        difference + "; " + call() + " was not sent");
  }
  if (in_batches) sent.arguments = batch_form::sent_arguments(intent.function, std::move(sent.arguments));
  auto problem = refusal(sent);
  // A procedure itself makes no change outside of its steps: a person typed this one at the prompt of a failed step.
  const bool is_typed = intent.step.empty() && !about_.is_script;
  if (!is_typed && !journal::reverts(intent.step)) first_refused_ = call();
  throw Error("gate.not_planned", std::move(problem));
}

/// Says what the plan has instead.
std::string SignedPlan::refusal(const Sent& sent) {
  const auto& intent = sent.intent;
  const auto call = departure::change_text(intent, sent.arguments);
  const auto own = by_step_.find(sent.step);
  if (own == by_step_.end()) {
    return "the plan " + name_ + " has no change " +
           (intent.step.empty() ? std::string("there") : "in the step \"" + intent.step + "\"") + ", and this is " +
           call + "; it was not sent";
  }
  auto nearest = own->second.front();
  for (const auto index : own->second) {
    const auto& planned = changes_[index];
    if (planned.function != intent.function) continue;
    if (made_.is_made(nearest) || changes_[nearest].function != intent.function) nearest = index;
    if (!fits(planned.arguments, sent.arguments) || !fits(planned.subject, sent.subject)) continue;
    const auto which = "the plan " + name_ + " has " + call + " as change " + std::to_string(planned.number);
    if (made_.is_made(index)) return which + " and no more, and that was made already; it was not sent again";
    if (made_.is_late(index))
      return which +
             ", but the run has already made a later one, so the order of hosts or steps differs; it was not sent";
    return which + difference_of_place(planned, sent) + "; it was not sent";
  }
  const auto which = "change " + std::to_string(nearest + 1) + " of the plan " + name_;
  return departure::difference(list_in(document_, "changes")[nearest], intent, sent.arguments, which) +
         "; it was not sent";
}

/// What differs although the call reads the same.
std::string SignedPlan::difference_of_place(const Planned& planned, const Sent& sent) const {
  if (planned.path != sent.path) return " of " + planned.path + ", and this is " + sent.path;
  const auto& [subject, content, file, sha256] = sent.intent.compared;
  if (fits_or_none(planned.file, sha256)) return ", with other content";
  return ", and " + file + (sha256.empty() ? " cannot be read now" : " has changed since the plan");
}

// Parameters and folder

std::vector<std::string> SignedPlan::begin(const About& about) {
  differences_.clear();
  if (about.is_script != about_.is_script) return {};  // the file of a procedure, while it is loaded
  if (about.procedure != about_.procedure && checkouts::planned(about.procedure) != about_.procedure)
    differences_.push_back("it was made for " + about_.procedure + ", and this run is for " + about.procedure);
  using Parameters = std::vector<std::pair<std::string, std::string>>;
  const auto value_in = [](const Parameters& where, const std::string& flag) -> std::optional<std::string> {
    const auto found =
        std::find_if(where.begin(), where.end(), [&flag](const auto& parameter) { return parameter.first == flag; });
    return found == where.end() ? std::nullopt : std::optional(found->second);
  };
  const auto with = [](const std::string& flag, const std::optional<std::string>& value) {
    if (!value) return "without " + flag;
    return "with " + flag + (value->empty() ? "" : " " + quoted(*value));
  };
  const auto compare = [&](const std::string& flag, const std::optional<std::string>& planned,
                           const std::optional<std::string>& now) {
    if (planned != now && !(planned && now && *planned == "SHA-256 " + sha256_hex(*now)))
      differences_.push_back("it was made " + with(flag, planned) + ", and this run is " + with(flag, now));
  };
  const auto parameters = signed_parameters(about);
  auto moved = about;
  for (auto& parameter : moved.parameters) parameter.second = checkouts::planned(std::move(parameter.second));
  const auto moved_parameters = signed_parameters(moved);
  for (const auto& [flag, value] : about_.parameters) {
    if (value_in(moved_parameters, flag) != value) compare(flag, value, value_in(parameters, flag));
  }
  for (const auto& [flag, value] : parameters) {
    if (!value_in(about_.parameters, flag)) compare(flag, std::nullopt, value);
  }
  std::error_code ignored;
  const auto folder = std::filesystem::current_path(ignored).string();
  const bool is_here = std::any_of(changes_.begin(), changes_.end(), [](const Planned& change) {
    const auto* subject = change.subject.get_if<std::string>();
    return subject != nullptr && subject->starts_with(kThisMachine);
  });
  if (folder != folder_ && checkouts::planned(folder) != folder_ && is_here) {
    differences_.push_back("it was made in " + folder_ + ", and this run is in " + folder +
                           ": a relative path of a command may mean another file");
  }
  auto all = differences_;
  for (auto& file : edited_files()) all.push_back(std::move(file));
  return all;
}

}  // namespace opshost::gate
