#pragma once
// Messages and output that come while a person types at the prompt. They go above the typed text, which stays whole.
#include <string>

#include "host/runtime/log/text_above.hpp"

namespace opshost {

/// While it lives, the editor must not draw, and text for stderr goes above the entry. So does text for stdout, if that
/// is the same terminal. Only one may live at a time.
class TextAboveEntry {
 public:
  /// `erase` removes the entry from the terminal, `again` draws it anew. Both empty: text is written as it comes.
  TextAboveEntry(std::string erase, std::string again);
  ~TextAboveEntry();
  TextAboveEntry(const TextAboveEntry&) = delete;
  TextAboveEntry& operator=(const TextAboveEntry&) = delete;

 private:
  TextAbove* before_;  ///< the picture of a run, which waits behind a repair prompt; nullptr: none
  bool takes_output_;
};

}  // namespace opshost
