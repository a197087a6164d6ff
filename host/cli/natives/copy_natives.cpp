// The machine with the copies of journals, for stdlib/internal/team. The calls block, as those of the journal do.
#include <filesystem>

#include "host/cli/natives/front_end.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/journal/copy/fetch.hpp"
#include "host/runtime/journal/copy/machine.hpp"
#include "host/runtime/journal/copy/sender.hpp"
#include "host/runtime/journal/run_journal.hpp"
#include "host/runtime/journal/store/run_index.hpp"
#include "host/runtime/journal/store/target_lock.hpp"
#include "host/runtime/natives/declared.hpp"

namespace opshost::cli {

namespace {

using journal::CopyLink;

/// A run shares the connection of its copy.
void with_copy_link(const lua::Context* context, const std::function<void(CopyLink&)>& use) {
  auto* sender = context->run == nullptr ? nullptr : context->run->copy();
  const bool is_connected = sender != nullptr && sender->target() == journal::copy_target_in_use();
  is_connected ? sender->with_link(use) : journal::with_idle_link(use);
}

void choose_copy_machine(const std::string& target, const std::vector<std::string>& login) {
  journal::use_copy_machine({target, login});
}

std::optional<std::string> chosen_copy_target() {
  const auto& target = journal::copy_target_in_use();
  return target.empty() ? std::nullopt : std::optional(target);
}

bool keeps_copy(const lua::Context* context) {
  return context->run != nullptr && context->run->copy() != nullptr && !context->run->copy()->why_left();
}

bool is_copy_machine_here(const lua::Context* context) {
  std::string place;
  with_copy_link(context, [&place](CopyLink& link) { place = link.greeting().place; });
  return place == journal::place_of_state();
}

Any ask_copy_machine(const Any& question, const lua::Context* context) {
  std::string answer;
  with_copy_link(context,
                 [&](CopyLink& link) { answer = link.request("ask", json_text(journal::to_exact_form(question))); });
  return journal::from_journal_form(parse_json(answer).value_or(Value()));
}

Any state_of_copy(const std::string& id, const lua::Context* context) {
  std::optional<journal::CopyState> state;
  with_copy_link(context, [&](CopyLink& link) { state = journal::ask_about_run(link, "state", id); });
  if (!state) return {};
  const auto own = journal::run_with_id(id);
  const bool is_fetched =
      own && journal::fetched_records(*own) > 0 && journal::awaits_takeover(*own, journal::read_run(*own).history);
  const bool is_own = own && !is_fetched && state->is_beginning_of(*own);
  std::error_code ignored;
  const bool is_behind = is_own && std::filesystem::file_size(own->path + "/journal.jsonl", ignored) > state->size;
  return ValueMap{{"word", state->word},
                  {"silent_ms", state->silent_ms},
                  {"who", state->who},
                  {"is_own", is_own},
                  {"is_behind", is_behind}};
}

Any fetch_copied_run(const std::string& id, bool keeps, bool is_connected, const lua::Context* context) {
  journal::RunFolder folder;
  with_copy_link(context, [&](CopyLink& link) {
    folder = (keeps ? journal::fetch_into_state : journal::fetch_for_reading)(link, id, is_connected);
  });
  return ValueMap{{"id", folder.id}, {"path", folder.path}};
}

std::uint64_t fetched_count(const std::string& path) { return journal::fetched_records({"", path}); }

void complete_copy(const std::string& id) {
  const auto folder = journal::find_run(id);
  const auto lock = journal::lock_run(folder);
  if (!lock) return;
  journal::CopySender sender(journal::copy_target_in_use(), folder, journal::CopySender::Expect::existing);
  if (auto failure = sender.catch_up(journal::read_run(folder).good_bytes)) throw Error(std::move(*failure));
}

Any holders_for_run(const std::vector<std::string>& names, const std::string& id) {
  return {journal::lock_holders(names, id)};
}

}  // namespace

void declare_copy_natives(lua::Module& natives) {
  natives.observe("use_copy_machine", choose_copy_machine, {{"target"}, {"login"}}, "For the calls that follow");
  natives.observe("copy_target", chosen_copy_target, {}, "That machine; nil: none is in use");
  natives.observe("keeps_copy", keeps_copy, {}, "True if the current run sends its records to a copy");
  natives.observe("is_copy_machine_here", is_copy_machine_here, {}, "True if it has this very state directory");
  natives.observe("ask_copy_machine", ask_copy_machine, {{"question"}}, "The answer of team/answers.lua there");
  natives.observe("state_of_copy", state_of_copy, {{"id"}}, "A team.CopyState; nil: it has no such run");
  natives.observe("fetch_run", fetch_copied_run, {{"id"}, {"keeps"}, {"is_connected"}}, "Its folder on this machine");
  natives.observe("fetched_records", fetched_count, {{"path"}}, "How many records of that run were fetched");
  natives.observe("complete_copy", complete_copy, {{"id"}}, "Send the records that the copy of an ended run lacks");
  natives.observe("lock_holders_for", holders_for_run, {{"names"}, {"id"}},
                  "As lock_holders, for the run with this id");
}

}  // namespace opshost::cli
