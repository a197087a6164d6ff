#include "host/cli/run/checkout.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <utility>

#include "host/cli/natives/front_end.hpp"
#include "host/cli/project.hpp"
#include "host/runtime/base/command.hpp"
#include "host/runtime/journal/copy/fetch.hpp"
#include "host/runtime/journal/fleet/shard_journal.hpp"
#include "host/runtime/journal/run_start.hpp"
#include "host/runtime/journal/store/passed_batches.hpp"
#include "host/runtime/log/log.hpp"
#include "host/runtime/lua/source/manifests.hpp"

namespace opshost::cli {

namespace {

using Move = Checkout::Move;

bool is_below(const std::string& path, const std::string& folder) {
  return path == folder || path.starts_with(folder + "/");
}

std::string after_move(const std::string& path, const Move& move) {
  // The new checkout can be inside the old one.
  const bool has_arrived = is_below(move.to, move.from) && is_below(path, move.to);
  return is_below(path, move.from) && !has_arrived ? move.to + path.substr(move.from.size()) : path;
}

std::string folder_above(const std::string& path) { return std::filesystem::path(path).parent_path().string(); }
bool can_read(const std::string& path) { return ::access(path.c_str(), R_OK) == 0; }
bool can_enter(const std::string& folder) { return ::access((folder + "/.").c_str(), X_OK) == 0; }

struct RunFile {
  std::string path;
  std::string sha256{};  ///< empty: not recorded

  [[nodiscard]] bool is_equal_at(const std::string& other) const {
    return sha256.empty() ? can_read(other) : journal::is_unchanged(other, sha256);
  }
};

/// Where a run has last worked.
struct Workspace {
  std::string cwd;  ///< empty: not recorded
  std::vector<RunFile> scripts;
  std::vector<RunFile> others;     ///< the project file and the inventory
  std::vector<std::string> roots;  ///< directories that may be the top of its checkout, the most likely first

  [[nodiscard]] bool has_cwd() const { return cwd.empty() || can_enter(cwd); }
  /// True if the run has all that it needs below this directory. "": anywhere.
  [[nodiscard]] bool is_intact_in(const std::string& root) const {
    return (has_cwd() || !is_below(cwd, root)) && std::ranges::all_of(scripts, [&root](const RunFile& file) {
             return !is_below(file.path, root) || file.is_equal_at(file.path);
           });
  }
};

Workspace workspace_of(const journal::History& history, const Checkout& checkout) {
  const auto start = journal::from_journal_form(history.start()->fields);
  const auto part = [&start](const char* name) { return start.field(name) == nullptr ? Value() : *start.field(name); };
  const auto path_in = [&checkout](const Value& table, const char* name) {
    return checkout.here(text_field(table, name));
  };
  Workspace workspace{.cwd = path_in(start, "cwd"), .scripts = {}, .others = {}, .roots = {}};
  for (const auto& file : history.files()) {
    const auto name = journal::bytes_field(file, "name");
    if (text_field(file, "origin") == "disk" && name.starts_with('/'))
      workspace.scripts.push_back({checkout.here(name), text_field(file, "sha256")});
  }
  const auto project = path_in(part("setup"), "project");
  if (!project.empty()) workspace.others.push_back({project});
  std::istringstream sources(text_field(part("inventory"), "file"));
  for (std::string source; std::getline(sources, source, ',');)
    workspace.others.push_back({checkout.here(source), text_field(part("inventory"), "sha256")});
  workspace.roots = {path_in(part("setup"), "checkout"), folder_above(project), workspace.cwd};
  if (const auto script = path_in(start, "script"); script.starts_with('/'))
    workspace.roots.push_back(lua::script_root(folder_above(script)));
  for (const auto& folder : text_list_field(part("setup"), "script_folders"))
    workspace.roots.push_back(checkout.here(folder));
  std::erase_if(workspace.roots, [](const std::string& root) { return !root.starts_with('/') || root == "/"; });
  return workspace;
}

enum class Likeness : std::uint8_t { none, same_names, equal };

Likeness likeness_of(const Workspace& workspace, const Move& move) {
  if (!workspace.has_cwd() && !is_below(workspace.cwd, move.from)) return Likeness::none;
  const auto moved = [&move](std::vector<RunFile> files) {
    std::erase_if(files, [&move](const RunFile& file) { return !is_below(file.path, move.from); });
    for (auto& file : files) file.path = move.to + file.path.substr(move.from.size());
    return files;
  };
  const auto scripts = moved(workspace.scripts);
  // A built-in procedure may have no Lua file in the checkout.
  const auto files = scripts.empty() ? moved(workspace.others) : scripts;
  if (!files.empty() && std::ranges::all_of(files, [](const RunFile& file) { return file.is_equal_at(file.path); }))
    return Likeness::equal;
  const bool has_any = std::ranges::any_of(scripts, [](const RunFile& file) { return can_read(file.path); });
  return has_any ? Likeness::same_names : Likeness::none;
}

std::optional<Move> find_move(const Workspace& workspace, const std::vector<std::string>& roots,
                              const std::vector<std::string>& candidates, Likeness wanted) {
  for (const auto& root : roots) {
    for (const auto& candidate : candidates) {
      if (Move move{root, candidate}; likeness_of(workspace, move) == wanted) return move;
    }
  }
  return std::nullopt;
}

/// The directories that the operator works in or has named, and those above them. Anybody could have put scripts into
/// a world-writable one.
std::vector<std::string> folders_of_operator(const SessionOptions& session) {
  auto named = session.script_folders;
  if (session.project && session.project != kNoProject) named.push_back(folder_above(absolute_path(*session.project)));
  std::error_code failed;
  if (const auto cwd = std::filesystem::current_path(failed); !failed) named.push_back(cwd.string());
  std::vector<std::string> folders;
  for (const auto& name : named) {
    for (auto folder = absolute_path(name); folder.size() > 1; folder = folder_above(folder)) {
      using std::filesystem::perms;
      if ((std::filesystem::status(folder, failed).permissions() & perms::others_write) == perms::none)
        folders.push_back(folder);
    }
  }
  return folders;
}

Move named_move(const Workspace& workspace, const std::string& folder, const std::string& id) {
  for (const auto wanted : {Likeness::equal, Likeness::same_names}) {
    if (auto move = find_move(workspace, workspace.roots, {folder}, wanted)) return *move;
  }
  const auto lacking = std::ranges::find_if(workspace.scripts, [&workspace](const RunFile& file) {
    return is_below(file.path, workspace.cwd) || !can_read(file.path);
  });
  if (lacking == workspace.scripts.end() && workspace.cwd.size() > 1) return {workspace.cwd, folder};
  throw Error("procedure.refused", "--checkout " + folder + " has none of the files of the run " + id +
                                       (lacking == workspace.scripts.end() ? "" : ", such as " + lacking->path) +
                                       "; name the directory that corresponds to " +
                                       (workspace.roots.empty() ? "/" : workspace.roots[0]));
}

std::optional<Move> found_move(const Workspace& workspace, const SessionOptions& session, const RunOptions& options) {
  const auto candidates = folders_of_operator(session);
  auto broken = workspace.roots;
  std::erase_if(broken, [&workspace](const std::string& root) { return workspace.is_intact_in(root); });
  if (broken.empty()) {
    const auto other = find_move(workspace, workspace.roots, candidates, Likeness::equal);
    std::error_code failed;
    if (other && workspace.is_intact_in("") && !std::filesystem::equivalent(other->from, other->to, failed)) {
      log(Level::warn, "the run continues with its files in " + other->from + "; to use this checkout instead, add " +
                           "--checkout " + shell_word(other->to));
    }
    return std::nullopt;
  }
  const bool is_usable = workspace.has_cwd() && std::ranges::all_of(workspace.scripts, can_read, &RunFile::path);
  // With these options the operator has said which files to use.
  if ((is_usable && options.edited) || (workspace.has_cwd() && !session.script_folders.empty())) return std::nullopt;
  auto move = find_move(workspace, broken, candidates, Likeness::equal);
  return move || is_usable ? move : find_move(workspace, broken, candidates, Likeness::same_names);
}

std::vector<Move> recorded_moves(const journal::RunFolder& run) {
  std::vector<Move> moves;
  for (const auto& record : journal::read_records_for_resume(run)) {
    const auto* setup = record.kind == "session" ? record.field("setup") : nullptr;
    const auto* move = setup == nullptr ? nullptr : setup->field("move");
    if (move != nullptr) moves.push_back({journal::bytes_field(*move, "from"), journal::bytes_field(*move, "to")});
  }
  return moves;
}

/// The nearest directory at or above `start` that has this entry.
std::optional<std::string> folder_with(const char* name, const std::string& start) {
  for (auto folder = start; folder.size() > 1; folder = folder_above(folder)) {
    if (::access((folder + "/" + name).c_str(), F_OK) == 0) return folder;
  }
  return std::nullopt;
}

/// A fetched run always continues in the checkout that the operator is in, or has named.
Checkout checkout_for_fetched(const journal::RunFolder& run, const journal::History& history,
                              const SessionOptions& session, const RunOptions& options) {
  const bool names_project = session.project && session.project != kNoProject;
  const auto start =
      options.checkout.value_or(names_project ? folder_above(absolute_path(*session.project)) : absolute_path("."));
  const auto project = folder_with("opshost.toml", start);
  const auto top = folder_with(".git", start).value_or(project.value_or(start));
  if (history.start() == nullptr || journal::is_fleet(history) || top.size() <= 1) {
    throw Error("procedure.refused", top.size() <= 1 ? "take the run " + run.id + " over in a checkout of its files"
                                                     : "the run " + run.id + " is a fleet, which cannot be taken over");
  }
  Checkout checkout{.moves = recorded_moves(run), .bound = top};
  if (options.checkout && project) checkout.project = *project + "/opshost.toml";
  auto workspace = workspace_of(history, checkout);
  for (auto* files : {&workspace.scripts, &workspace.others})
    std::erase_if(*files, [](const RunFile& file) { return absolute_path("/" + file.path) != file.path; });
  const auto cwd = std::exchange(workspace.cwd, "");
  std::vector<std::string> candidates;
  for (auto folder = start; is_below(folder, top); folder = folder_above(folder)) candidates.push_back(folder);
  auto move = find_move(workspace, workspace.roots, candidates, Likeness::equal);
  if (!move) move = find_move(workspace, workspace.roots, candidates, Likeness::same_names);
  if (!move && cwd.size() > 1) move = Move{cwd, start};
  checkout.is_new = move && move->from != move->to;
  if (checkout.is_new) checkout.moves.push_back(*std::move(move));
  return checkout;
}

}  // namespace

std::string absolute_path(const std::string& path) {
  return (std::filesystem::absolute(path) / "").lexically_normal().parent_path().string();
}

bool Checkout::may_use(const std::string& path) const {
  return !bound || (!path.empty() && !path.contains('\0') && is_below(absolute_path(path), *bound));
}

std::string Checkout::here(std::string path) const {
  for (const auto& move : moves) path = after_move(path, move);
  return path;
}

ValueMap Checkout::request() const {
  if (moves.empty()) return {};
  ValueList list;
  for (const auto& move : moves) list.emplace_back(ValueMap{{"from", move.from}, {"to", move.to}});
  return {{"moves", std::move(list)}, {"has_new_move", is_new}};
}

Checkout choose_checkout(const journal::RunFolder& run, const SessionOptions& session, const RunOptions& options) {
  const auto history = journal::read_run(run).history;
  if (journal::fetched_records(run) > 0) return checkout_for_fetched(run, history, session, options);
  if (history.start() == nullptr || history.start()->flag("script")) return {};
  // Each shard has the absolute paths in a journal of its own.
  if (journal::is_fleet(history)) {
    if (!options.checkout) return {};
    throw Error("procedure.refused", "a fleet cannot continue in another checkout; put its files into " +
                                         history.start()->text("cwd") + ", and omit --checkout");
  }
  Checkout checkout{.moves = recorded_moves(run)};
  const auto workspace = workspace_of(history, checkout);
  auto move =
      options.checkout ? named_move(workspace, *options.checkout, run.id) : found_move(workspace, session, options);
  checkout.is_new = move && move->from != move->to;
  if (checkout.is_new) checkout.moves.push_back(*std::move(move));
  return checkout;
}

Option checkout_option(RunOptions& options) {
  return {.name = "--checkout",
          .value_name = "FOLDER",
          .doc = "continue with the run's files in this directory",
          .set = [&options](const std::string& folder) {
            std::error_code failed;
            const auto path = std::filesystem::canonical(folder + "/.", failed);
            if (failed || !path.has_relative_path()) {
              throw Error("usage.option", "--checkout takes the directory of a checkout; \"" + folder + "\": " +
                                              (failed ? errno_text(failed.value()) : "it is the root directory"));
            }
            options.checkout = path.string();
          }};
}

}  // namespace opshost::cli
