#pragma once
// A bounded copy of what a command or a line of the prompt shows, for the record of an incident. Thread-safe.
#include <string>
#include <string_view>

namespace opshost {

/// Starts an empty transcript.
void begin_transcript();

[[nodiscard]] bool is_transcribing();

/// Adds text that was shown. Does nothing outside of a transcript.
void transcribe(std::string_view text);

/// Ends the transcript. A long one has its first and last lines, and a notice between them.
std::string end_transcript();

}  // namespace opshost
