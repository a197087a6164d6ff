#pragma once

namespace opshost {

/// --json: ops.print writes one JSON document a line. Set once, before a script runs.
void use_json_output(bool json);
bool is_json_output();

}  // namespace opshost
