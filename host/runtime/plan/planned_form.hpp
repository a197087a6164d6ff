#pragma once
// How a saved plan writes the place and the arguments of a change, so that signed_form.hpp can compare them with a call
// of the run. The form is the journal's (journal/records.hpp), with marks for what is not in the file:
//
//   {"$unknown": "stdout of change 1"}     only the run knows the value; everything fits
//   "***"                                  a secret; every secret fits
//   and those of text_parts.hpp and planned_times.hpp
#include <set>
#include <string>
#include <vector>

#include "host/runtime/base/value.hpp"
#include "host/runtime/plan/texts_of_run.hpp"

namespace opshost::gate {

/// Writes one change.
class PlannedForm {
 public:
  /// `differing`: as in Plan::Change. `sensitive`: its texts and numbers are kept as their SHA-256.
  /// `in_batches`: its arguments and documents get the form of batch_form.hpp.
  PlannedForm(const TextsOfRun& texts, const std::vector<std::string>& differing, bool sensitive,
              bool in_batches = false)
      : texts_(texts), differing_(differing), is_sensitive_(sensitive), is_in_batches_(in_batches) {}

  /// The name of a machine, a container: readable.
  Value name(const std::string& text);
  ValueList arguments(const std::string& function, const ValueList& arguments);
  /// A manifest: only its SHA-256.
  Value document(const std::string& text);
  /// What only the run will know.
  Value unknown(const std::string& name);

  /// The names of all unknown values in them, where everything fits.
  [[nodiscard]] const std::set<std::string>& open() const { return open_; }
  /// True if a value moves with the clock of the run.
  [[nodiscard]] bool has_times() const { return has_times_; }

 private:
  enum class Shown : std::uint8_t {
    clear,     ///< as it is, without known secrets
    careful,   ///< only if it surely has no secret
    by_digest  ///< never
  };
  Value form_of(const Value& value, Shown shown);
  Value form_of_text(const std::string& text, Shown shown);
  ValueList form_of_list(const ValueList& list, Shown shown);

  const TextsOfRun& texts_;
  const std::vector<std::string>& differing_;
  bool is_sensitive_;
  bool is_in_batches_;
  bool has_times_ = false;
  std::set<std::string> open_;
};

}  // namespace opshost::gate
