#pragma once
// Finds Lua files by name: first in the site's folders, then in the binary.
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace opshost::lua {

/// The text of a built-in file ("stdlib/ops.lua"); empty: there is none.
std::string_view embedded_text(std::string_view path);

/// Names of stdlib modules that scripts may require ("ops"), without the internal ones in stdlib/internal/.
std::vector<std::string> stdlib_modules();

struct ScriptSource {
  std::string text;
  std::string chunk_name;  ///< "@/etc/opshost/scripts/ark/facts.lua", "@scripts/ark/facts.lua" built in
  bool built_in = false;
};

/// Reads a script file. Throws Error if it is missing, a folder, too long or bytecode, or if everybody may write to it
/// or its folder: whoever can write it could run code as this user.
ScriptSource read_script_file(const std::string& path);

/// Reads a script from stdin. Throws Error if it is not text or too long.
ScriptSource read_script_from_stdin();

/// The file of a dotted module name ("ark.facts"): searched in `folders` in order, then in the built-in scripts.
/// nullopt: none.
std::optional<ScriptSource> find_script(const std::string& module, const std::vector<std::string>& folders);

/// One file of a script library, and its origin.
struct ScriptListing {
  std::string name;      ///< "ark.facts"
  std::string path;      ///< the file that is used, or "built in"
  std::string folder{};  ///< the searched folder that has it; empty: built in
  bool hides_built_in = false;
  std::vector<std::string> hidden{};  ///< other files of this name, which are not used
};
/// All modules that find_script can find, sorted by name, for `opshost scripts`.
std::vector<ScriptListing> list_scripts(const std::vector<std::string>& folders);

/// A built-in file of a script library.
struct BuiltInScript {
  std::string name;       ///< "ark.facts"
  std::string_view path;  ///< relative to a scripts folder: "ark/facts.lua"
  std::string_view text;
};
std::vector<BuiltInScript> built_in_scripts();

struct ScriptFolder {
  std::string path;
  std::string named_by{};  ///< "OPSHOST_SCRIPTS"; empty: it is always searched
};

/// Sets the folders of the project file for this process.
void use_project_folders(std::vector<ScriptFolder> folders);

/// The folders in OPSHOST_SCRIPTS (colon separated), those of the project, the user's XDG folder and
/// /etc/opshost/scripts. They may be missing.
/// Not /usr/share/opshost/scripts: packages put copies of the built-in scripts there, to be read, and those of
/// an older package would hide the scripts of a newer opshost.
std::vector<ScriptFolder> known_script_folders();

/// Those of them that exist.
std::vector<std::string> default_script_folders();

}  // namespace opshost::lua
