#pragma once
// Where the values come from that a shell offers: journals, script libraries, the inventory, declarations.
#include "host/cli/completion/offers.hpp"

namespace opshost::cli {

/// The latest runs, first those that can be resumed.
void offer_runs(Offers& offers);
void offer_states(Offers& offers);
/// Hosts and groups of the named or the default inventory; without one, the hosts of earlier runs.
void offer_hosts(const std::string& named, const Modules& modules, Offers& offers);
/// Libraries that `run` takes. `only_procedures`: without plain scripts.
void offer_scripts(bool only_procedures, const Modules& modules, Offers& offers);
/// Modules, functions, errors and topics of `opshost help`.
void offer_help(const Modules& modules, Offers& offers);

struct ScriptParameters {
  ValueList list;  ///< {name, flag, short, kind, doc, choices}; a positional parameter has no flag
  bool is_plain = false;
};

/// The parameters of a procedure, or of a script's ops.options. nullopt: it declares none, or cannot be loaded.
std::optional<ScriptParameters> parameters_of(const std::string& script, const Modules& modules);

}  // namespace opshost::cli
