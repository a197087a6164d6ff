#pragma once
// The variables of a script and its possible findings. Which of them are valid is known only at the end of the source.
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "host/cli/check/source/names.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost {

class SourceScope {
 public:
  explicit SourceScope(const SourceNames& names);

  void open() { blocks_.emplace_back(); }
  void close() { blocks_.pop_back(); }
  void declare(std::string_view name, Meaning meaning);
  [[nodiscard]] std::optional<VariableId> find(std::string_view name) const;

  /// A name is read. Returns the meaning of the local or global.
  Meaning read(const Token& name);
  /// `name = ...`
  void assign(const Token& name, bool is_function);
  /// `anything.field = ...`: reading that field of a result is no mistake then.
  void assign_field(std::string_view field) { assigned_fields_.emplace(field); }
  /// `library.field = ...`: the script adds this name to the library.
  void assign_member(const Meaning& owner, std::string_view field);
  /// `library.field` is read; `is_called`: and called.
  void read_member(const GlobalInfo& library, const Token& field, bool is_called,
                   const std::vector<VariableId>& through);

  void suspect(std::optional<Suspicion> suspicion, std::size_t offset, const std::vector<VariableId>& through);
  /// Sets whether errors of the code read now may be caught. Returns the old value.
  bool set_may_be_caught(bool may_be_caught) { return std::exchange(may_be_caught_, may_be_caught); }
  [[nodiscard]] bool may_be_caught() const { return may_be_caught_; }
  [[nodiscard]] std::size_t suspicions() const { return suspicions_.size(); }
  /// Drops all suspicions after the first `count`.
  void withdraw(std::size_t count) { suspicions_.resize(count); }

  /// The valid findings, in source order.
  [[nodiscard]] std::vector<Suspicion> verdict() const;

 private:
  struct Variable {
    Meaning meaning{};
    bool is_reassigned = false;
  };
  struct Place {
    std::size_t offset = 0;
    std::vector<std::string> locals{};  ///< locals in scope
    bool is_function = false;
    bool may_be_caught = false;
  };
  struct LibraryUse {
    const GlobalInfo* library = nullptr;
    std::string field{};
    std::size_t offset = 0;
    std::vector<VariableId> through{};
    bool may_be_caught = false;
  };

  [[nodiscard]] bool holds(const std::vector<VariableId>& through) const;
  [[nodiscard]] std::vector<std::string> visible() const;
  void add_globals(std::vector<Suspicion>& all) const;
  void add_libraries(std::vector<Suspicion>& all) const;

  const SourceNames& names_;
  std::vector<Variable> variables_;
  std::vector<std::map<std::string, VariableId, std::less<>>> blocks_;
  std::vector<Suspicion> suspicions_;
  std::map<std::string, Place, std::less<>> unknown_reads_;   ///< the first of each name
  std::map<std::string, Place, std::less<>> unknown_writes_;  ///< the first of each name
  std::set<std::string, std::less<>> assigned_globals_;
  std::set<std::string, std::less<>> assigned_fields_;
  std::vector<LibraryUse> library_calls_;
  std::set<std::pair<const GlobalInfo*, std::string>> looked_at_;  ///< read without a call, or assigned
  bool changes_environment_ = false;
  bool may_be_caught_ = false;
};

}  // namespace opshost
