#pragma once
// Puts command lines and lines of the prompt into the record of an incident, with what they showed.
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "host/cli/command.hpp"

namespace opshost::cli {

/// Records the line, and starts to copy the output. `site` may be empty.
void begin_recorded_line(const std::string& text, const std::string& site);
/// Records the output since begin_recorded_line.
void end_recorded_line(bool failed);

/// The text without colours and control characters, and with *** for secrets. It masks more than a screen does, because
/// a report is passed on.
std::string text_for_record(std::string_view text);
/// The same for a typed line, which is also cut if it is long.
std::string line_for_record(const std::string& text);
/// The same for a note, whose sentences may name a secret in other ways.
std::string note_for_record(std::string_view text);

/// Adds --incident to the commands that work on servers, and records them if the incident has a name. `argv` must
/// outlive the commands.
void add_incident_options(std::vector<Command>& commands, std::span<char*> argv);

}  // namespace opshost::cli
