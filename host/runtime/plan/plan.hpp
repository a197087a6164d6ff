#pragma once
// The result of a plan: the changes that a run would make, in order, and what is unknown before the run.
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "host/runtime/base/text/call_text.hpp"
#include "host/runtime/base/value.hpp"
#include "host/runtime/gate/place.hpp"
#include "host/runtime/gate/words.hpp"
#include "host/runtime/journal/journal.hpp"
#include "host/runtime/plan/plan_order.hpp"

namespace opshost::gate {

struct Scope;
struct WordsOfCaller;

/// What a plan or a run is about, as people know it.
struct About {
  std::string procedure{};  ///< "ark.maintenance.stop"; a script's name
  bool is_script = true;    ///< a plain script, no procedure
  std::string summary{};
  std::string source{};  ///< the manual that describes the procedure
  /// The parameters as flags of the command line: {"--target", "ark1"}; of a plain script, its arguments.
  std::vector<std::pair<std::string, std::string>> parameters{};
};

class Plan {
 public:
  struct Change {
    std::size_t number;    ///< from 1, as in messages
    std::string function;  ///< "local.run"
    Effect effect;
    std::string subject;
    ValueList arguments;
    std::string at;
    std::string step;        ///< the step's path; empty outside of a procedure
    bool unless_so = false;  ///< its step is done already, unless an earlier change alters that
    Place place{};
    std::string diff{};  ///< the change of a text in the format of `diff -u`
    std::string path{};  ///< journal::Intent has this and the next two
    bool sensitive = false;
    journal::Compared compared{};
    Words says{};                                   ///< its own words
    std::shared_ptr<const WordsOfCaller> caller{};  ///< the function written in Lua that makes it
    ChangeNumbers comes_after{};                    ///< the changes right before it; others may overtake it
    std::vector<std::string> differing{};           ///< texts that only this change has, and with others in the run

    /// What it does, in the words of the function that the script called.
    [[nodiscard]] const Words& words() const;
  };
  enum class RemarkKind : std::uint8_t {
    other,
    done,         ///< a step that needs no change
    to_do,        ///< a step that is not done now, but may be after the change `behind`
    question,     ///< `questions` has more
    by_hand,      ///< a task for a person
    setting,      ///< names the setting that holds the step's next command
    failed_read,  ///< see failed_read.hpp
  };
  /// A line beside the changes: a step that is done already, a question, an assumed value.
  struct Remark {
    std::string path;  ///< of the step or question
    std::string text;
    std::size_t after;       ///< number of changes before it
    std::size_t behind = 0;  ///< the change whose number ends the text; 0: none
    RemarkKind kind = RemarkKind::other;
    std::string error{};        ///< of a failed read
    bool may_be_cured = false;  ///< a failed read, by an earlier change on its target
  };
  struct Question {
    std::string path;
    std::string kind;  ///< "confirm", "choose", "input", "manual"
    std::string text;
    std::string answer{};  ///< that the plan goes by; empty: only the run will know
    std::string by{};      ///< who gave it: "--answers", "--yes"; empty: the plan assumes it
  };
  struct Step {
    std::string name;                 ///< as the procedure calls it
    std::vector<std::string> groups;  ///< the paths of the groups around it, outermost first
    bool can_be_undone = false;
    bool is_cleanup = false;
  };
  /// A read whose result may differ in the run, because of an earlier planned change.
  struct StaleRead {
    std::size_t change;  ///< the first earlier change that may alter its result
    std::string function;
    std::string subject;
    ValueList arguments;
    std::string at;
    std::string step;      ///< the step whose `run` makes it; empty: none
    bool in_look = false;  ///< made by a read-only function that has its own remark
  };
  /// A place where the plan ends, because the script needs a value that only the run will have.
  struct Unknown {
    std::string path;  ///< the step, group or item that ends there; empty: the script itself
    std::string because;
    std::string at;
  };

  /// Returns the change's number. `unless_so`: see Change.
  std::size_t add_change(const FunctionInfo& function, const journal::Intent& intent, bool unless_so = false,
                         const std::shared_ptr<WordsOfCaller>& caller = nullptr);
  /// Sets the diff of the last change.
  void show_diff(std::string diff) { changes_.back().diff = std::move(diff); }
  void add_remark(std::string path, std::string text, std::size_t behind = 0, RemarkKind kind = RemarkKind::other);
  /// Adds the remark, unless the plan has it already.
  void add_failed_read(const std::string& path, const std::string& error, bool may_be_cured);
  /// Adds the question, and its remark.
  void add_question(Question question, std::string remark);
  void add_step(std::string path, Step step) { steps_[std::move(path)] = std::move(step); }
  void set_about(About about) { about_ = std::move(about); }
  /// The plan will be saved, so it needs the contents of files that changes send.
  void keep() { is_kept_ = true; }
  [[nodiscard]] bool is_kept() const { return is_kept_; }
  /// True if a planned change on this machine may give the file another content.
  [[nodiscard]] bool may_alter_file(const std::string& file) const;
  /// Notes a text that will be another one in the run, such as the name of a temporary file. One that other calls may
  /// have by accident, such as a pid, counts only for the next change.
  void note_differing(std::string text);
  void add_unknown(std::string path, std::string because, std::string at);
  /// Lists the read if an earlier planned change may alter its result, once for each line of the script that makes it.
  /// Returns that change's number, or 0. `scope` is the scope of the read.
  std::size_t add_read(const FunctionInfo& function, const journal::Intent& intent, const Scope* scope = nullptr);

  /// The first planned change that may alter the place, or 0.
  [[nodiscard]] std::size_t first_change_concerning(const Place& read) const;
  /// The same for all reads of a function. Also counts stale reads of the script itself, whose results the function may
  /// use.
  [[nodiscard]] std::size_t first_change_behind(const Look& look) const;
  /// Keeps a look for later questions; returns its number.
  std::size_t keep(std::shared_ptr<const Look> look);
  [[nodiscard]] const Look& kept(std::size_t number) const { return *kept_looks_.at(number); }
  /// Notes that the script has read something that this change may alter.
  void rely_on(std::size_t change);
  /// The first change passed to rely_on, or 0.
  [[nodiscard]] std::size_t relies_on() const { return relies_on_; }

  [[nodiscard]] const std::vector<Change>& changes() const { return changes_; }
  [[nodiscard]] const std::vector<Remark>& remarks() const { return remarks_; }
  [[nodiscard]] const std::vector<StaleRead>& stale_reads() const { return stale_reads_; }
  [[nodiscard]] const std::vector<Unknown>& unknowns() const { return unknowns_; }
  [[nodiscard]] const std::vector<Question>& questions() const { return questions_; }
  [[nodiscard]] const std::map<std::string, Step>& steps() const { return steps_; }
  [[nodiscard]] const About& about() const { return about_; }
  /// Texts that will be others in the run, in all changes.
  [[nodiscard]] const std::vector<std::string>& differing() const { return differing_; }
  [[nodiscard]] PlanOrder& order() { return order_; }
  /// True without unknowns and stale reads.
  [[nodiscard]] bool exact() const { return unknowns_.empty() && stale_reads_.empty(); }

  /// The order of the lines in the text; `index` is a position in the list of that kind.
  struct Line {
    enum class Kind : std::uint8_t { change, remark, read, unknown } kind;
    std::size_t index;
  };
  [[nodiscard]] const std::vector<Line>& lines() const { return lines_; }

  /// The plan with all calls, one line for each change. The last line is the conclusion. stdlib/internal/plan has the
  /// page for people.
  [[nodiscard]] std::string text() const;
  /// "2 changes; the plan is exact".
  [[nodiscard]] std::string conclusion() const;
  /// The same as data, for --json. Only that of a procedure has its summary, parameters, questions and words.
  [[nodiscard]] Value document() const;

 private:
  class Text;

  std::vector<Change> changes_;
  std::vector<Remark> remarks_;
  std::vector<StaleRead> stale_reads_;
  std::vector<Unknown> unknowns_;
  std::vector<Question> questions_;
  std::map<std::string, Step> steps_;
  About about_;
  bool is_kept_ = false;
  std::vector<std::string> differing_;
  std::vector<std::string> differing_next_;  ///< only in the next change
  PlanOrder order_;
  std::vector<Line> lines_;
  std::vector<std::shared_ptr<const Look>> kept_looks_;
  std::size_t relies_on_ = 0;
};

}  // namespace opshost::gate
