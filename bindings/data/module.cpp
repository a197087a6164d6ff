#include <expat.h>
#include <libfyaml.h>

#include "bindings/data/assignments/editor.hpp"
#include "bindings/data/csv.hpp"
#include "bindings/data/document_to_lua.hpp"
#include "bindings/data/in_place.hpp"
#include "bindings/data/interruptible.hpp"
#include "bindings/data/inventory/module.hpp"
#include "bindings/data/properties/editor.hpp"
#include "bindings/data/regex/matches.hpp"
#include "bindings/data/toml/reader.hpp"
#include "bindings/data/xml/editor.hpp"
#include "bindings/data/yaml/editor.hpp"
#include "bindings/data/yaml/value.hpp"
#include "host/cli/binding.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/declare/raw_value.hpp"
#include "host/runtime/gate/touches_nothing.hpp"
#include "host/runtime/json/document_error.hpp"
#include "host/runtime/json/from_lua.hpp"
#include "host/runtime/json/to_lua.hpp"

namespace opshost::data {

namespace {

using namespace lua;

struct ReadOptions {
  std::string file{};
};
OPSHOST_RECORD(ReadOptions, "Options for reading a document", (file, "name of the text's source, for errors"))

OnStack from_json(RawString text, const ReadOptions& options) {
  json::push_json(text.state, text.text, options.file, json::Nulls::keep);
  return {};
}

std::string to_json(RawValue value, json::WriteOptions options) {
  return json::write_json(value.state, value.index, options);
}

Document from_yaml(const RawString& text, const ReadOptions& options) { return {yaml::read(text.text, options.file)}; }

std::vector<Document> from_yaml_all(const RawString& text, const ReadOptions& options) {
  std::vector<Document> documents;
  for (auto& value : yaml::read_all(text.text, options.file)) documents.push_back({std::move(value)});
  return documents;
}

std::vector<Document> from_yaml_marked(const RawString& text, const std::string& file, bool allows_duplicates) {
  std::vector<Document> documents;
  for (auto& value : yaml::read_all_marked(text.text, file, allows_duplicates)) documents.push_back({std::move(value)});
  return documents;
}

template <class Editor>
std::shared_ptr<Editor> edit(std::string text, const ReadOptions& options) {
  return std::make_shared<Editor>(std::move(text), options.file);
}

std::shared_ptr<yaml::Editor> edit_yaml_all(std::string text, const ReadOptions& options) {
  return std::make_shared<yaml::Editor>(std::move(text), options.file, yaml::Editor::Documents::all);
}

/// For the parsers in Lua: what those in C++ check before they start.
void check_text(const RawString& text, const std::string& file) {
  check_lines(text.text, file);
  refuse_wide_text(text.text, file);
}

std::string decoded(std::string text, const std::string& file) {
  const auto problem = decode_text(text, OtherBytes::refuse);
  if (problem) throw document_error("data.syntax", file, problem->place, problem->text);
  return text;
}

Document from_toml(std::string text, const ReadOptions& options) {
  check_lines(text, options.file);
  return {read_toml(decoded(std::move(text), options.file), options.file)};
}

/// The interrupt hook skips opshost's own Lua, so its parsers call this. The argument only provides the Lua thread.
void poll_interrupt(RawValue any) {
  if (interrupt_pending()) raise_interrupt(any.state);
}

void declare_for_lua(Module& module) {
  module.observe("check_text", check_text, {{"text"}, {"file"}}, "Refuse a text that cannot be edited", Hidden{});
  module.observe("decoded", decoded, {{"text"}, {"file"}}, "A text as UTF-8, without a byte order mark", Hidden{});
  module.observe("csv_rows", csv_rows, {{"text"}, {"scan"}}, "The rows of CSV", Hidden{});
  module.observe("csv_line", csv_line, {{"fields"}, {"count"}, {"separator"}, {"is_formula"}}, "A row as CSV",
                 Hidden{});
  module.observe("poll_interrupt", poll_interrupt, {{"any"}}, "Raise the stop if the script must end", Hidden{});
  module.observe("regex_matches", interruptible<regex::find_matches>, {{"pattern"}, {"text"}, {"options"}},
                 "Search with a regular expression", Hidden{});
}

std::string to_yaml(const Document& document) { return yaml::write(document.value); }

OnStack list(RawValue elements) {
  if (lua_type(elements.state, elements.index) != LUA_TTABLE) {
    throw Error("usage.argument",
                "argument 1 \"elements\": expected table, got " + describe_value(elements.state, elements.index));
  }
  lua_pushvalue(elements.state, elements.index);
  push_list_metatable(elements.state);
  lua_setmetatable(elements.state, -2);
  return {};
}

void declare_json(Module& module) {
  module.observe("from_json", from_json, {{"text", "the document"}, {"options", "source of the text"}},
                 "Read a JSON document", Raises{"data.syntax", "data.duplicate_key", "data.number", "data.limit"},
                 Returns{"tables, strings, numbers, booleans, ops.null"},
                 Example{"local data = require \"data\"\n"
                         "local document = data.from_json('{\"name\": \"web-1\", \"ports\": [80, 443]}')\n"
                         "print(document.name, #document.ports)"});
  module.observe("to_json", to_json, {{"value", "the value to write"}, {"options", "output options"}},
                 "Write a value as JSON, with sorted keys", Raises{"data.unwritable", "data.limit"},
                 Returns{"the document, without a final line break"},
                 Example{"local data = require \"data\"\n"
                         "print(data.to_json({ name = \"web-1\", ports = { 80, 443 } }, { indent = 2 }))"});
  module.observe("list", list, {{"elements", "a table"}},
                 "Mark a table as a list, so that it is written as [] even if empty",
                 Returns{"the same table; lists from a document are marked already"});
}

void declare_yaml(Module& module) {
  const Raises reads{"data.syntax", "data.duplicate_key", "data.number", "data.limit"};
  module.observe("from_yaml", interruptible<from_yaml>, {{"text", "the document"}, {"options", "source of the text"}},
                 "Read a YAML document", reads, Returns{"tables, strings, numbers, booleans, ops.null"},
                 Example{"local data = require \"data\"\n"
                         "local document = data.from_yaml(\"name: web-1\\nports: [80, 443]\\n\")\n"
                         "print(document.name, #document.ports)"});
  module.observe("from_yaml_all", interruptible<from_yaml_all>,
                 {{"text", "documents, separated by ---"}, {"options", "source of the text"}},
                 "Read all documents of a YAML text", reads, Returns{"a list of the documents"});
  module.observe("from_yaml_marked", from_yaml_marked, {{"text"}, {"file"}, {"allows_duplicates"}},
                 "Read all documents, with unquoted texts marked", reads, Hidden{});
  module.observe("to_yaml", to_yaml, {{"value", "the value to write"}}, "Write a value as YAML, with sorted keys",
                 Raises{"data.unwritable"}, Returns{"the document, with a final line break"},
                 Example{"local data = require \"data\"\n"
                         "print(data.to_yaml({ name = \"web-1\", ports = { 80, 443 } }))"});
}

void declare_toml(Module& module) {
  module.observe("from_toml", interruptible<from_toml>, {{"text", "the document"}, {"options", "source of the text"}},
                 "Read a TOML 1.0 document", Raises{"data.syntax", "data.duplicate_key", "data.limit"},
                 Returns{"a table; dates and times are RFC 3339 strings"},
                 Example{"local data = require \"data\"\n"
                         "print(data.from_toml(\"[server]\\nport = 8080\\n\").server.port)"});
}

void declare_editor(Module& module) {
  module.observe("edit_yaml", interruptible<edit<yaml::Editor>>,
                 {{"text", "the document"}, {"options", "source of the text"}},
                 "Edit a YAML text in place: everything else keeps its comments, order and style",
                 Raises{"data.syntax", "data.duplicate_key", "data.number", "data.limit"},
                 Returns{"the document; its text() returns the changed text"},
                 Example{"local data = require \"data\"\n"
                         "local document = data.edit_yaml(\"# the web\\nimage: web:1 # pinned\\n\")\n"
                         "document:set(\"image\", \"web:2\")\n"
                         "print(document:text())"});
  module.observe("edit_yaml_all", interruptible<edit_yaml_all>,
                 {{"text", "documents, separated by ---"}, {"options", "source of the text"}},
                 "Edit a YAML text with several documents in place",
                 Raises{"data.syntax", "data.duplicate_key", "data.number", "data.limit"},
                 Returns{"the list of the documents, as from_yaml_all counts them: a path begins with a position"},
                 Example{"local data = require \"data\"\n"
                         "local documents = data.edit_yaml_all(\"kind: Service\\n---\\nkind: Deployment\\n\")\n"
                         "documents:set(\"[2].spec.replicas\", 3)\n"
                         "print(documents:text())"});
  module.type<yaml::Editor>("YamlText", "A YAML text that is being edited", &yaml::Editor::subject)
      .observe("get", &yaml::Editor::get, {{"path", "\"a.b[1]\", or a list of names and positions"}},
               "Read the value at a path", Returns{"nil if there is none"}, Raises{"usage.argument"})
      .observe("set", interruptible<&yaml::Editor::set>,
               {{"path", "the path; one position after the end of a list appends"}, {"value", "the new value"}},
               "Set the value at a path, and create missing parent maps",
               Raises{"data.edit", "data.unwritable", "usage.argument"})
      .observe("delete", interruptible<&yaml::Editor::erase>, {{"path", "the path, as for `get`"}},
               "Delete the value at a path, if there is one", Raises{"data.edit", "usage.argument"})
      .observe("text", &yaml::Editor::text, {}, "The current text");
}

void declare_xml(Module& module) {
  module.observe(
      "edit_xml", interruptible<edit<xml::Editor>>, {{"text", "the document"}, {"options", "source of the text"}},
      "Edit an XML text in place: everything else is preserved byte for byte", Raises{"data.syntax", "data.limit"},
      Returns{"the document; its text() returns the changed text"},
      Example{"local data = require \"data\"\n"
              "local text = '<server><system><property name=\"haState\">master</property></system></server>'\n"
              "local document = data.edit_xml(text)\n"
              "document:set({ \"system\", \"property[name=haState]\" }, \"backup\")\n"
              "print(document:text())"});
  const Param path{"path",
                   "elements below the root, as \"name\", \"name[attribute or child=value]\" or \"name[2]\"; then "
                   "\"@attribute\" for one"};
  module.type<xml::Editor>("XmlText", "An XML text that is being edited", &xml::Editor::subject)
      .observe("get", &xml::Editor::get, {path}, "Read the text of an element, or an attribute, without escapes",
               Returns{"nil if there is none"}, Raises{"data.duplicate_key", "data.mismatch", "usage.argument"})
      .observe("set", interruptible<&xml::Editor::set>,
               {path, {"value", "the new text; it is escaped where XML needs it"}},
               "Set the text of an element, or an attribute, and create missing parent elements",
               Raises{"data.duplicate_key", "data.edit", "data.mismatch", "data.unwritable", "usage.argument"})
      .observe("delete", interruptible<&xml::Editor::erase>, {path},
               "Delete an element or an attribute, if there is one",
               Raises{"data.duplicate_key", "data.edit", "data.mismatch", "usage.argument"})
      .observe("list", &xml::Editor::list, {{"path", "the path; \"*\" is any element"}},
               "List the elements that match a path", Raises{"data.mismatch", "usage.argument"})
      .observe("text", &xml::Editor::text, {}, "The current text");
}

void declare_properties(Module& module) {
  module.observe("edit_properties", interruptible<edit<properties::Editor>>,
                 {{"text", "the lines"}, {"options", "source of the text"}},
                 "Edit a Java properties text in place: everything else is preserved byte for byte",
                 Raises{"data.syntax", "data.limit"}, Returns{"the properties; their text() returns the changed text"},
                 Example{"local data = require \"data\"\n"
                         "local properties = data.edit_properties(\"# the web\\nserver.port = 80\\n\")\n"
                         "properties:set(\"server.port\", \"8080\")\n"
                         "print(properties:text())"});
  module
      .type<properties::Editor>("PropertiesText", "A Java properties text that is being edited",
                                &properties::Editor::subject)
      .observe("get", &properties::Editor::get, {{"name", "the property"}},
               "Read a value as Java does: if a name appears twice, the last one wins", Returns{"nil if there is none"})
      .observe("set", interruptible<&properties::Editor::set>,
               {{"name", "the property"}, {"value", "the new value; it is escaped where Java needs it"}},
               "Set a property, or add it at the end of a text without sections",
               Raises{"data.duplicate_key", "data.edit", "data.unwritable"})
      .observe("delete", interruptible<&properties::Editor::erase>, {{"name", "the property"}},
               "Delete a property, if there is one", Raises{"data.duplicate_key", "data.edit"})
      .observe("list", &properties::Editor::list, {}, "List all properties, in the order of the text")
      .observe("text", &properties::Editor::text, {}, "The current text");
}

void declare_assignments(Module& module) {
  module.observe("edit_assignments", interruptible<edit<assignments::Editor>>,
                 {{"text", "a shell script, or a file such as /etc/default/cron"}, {"options", "source of the text"}},
                 "Edit the NAME=value lines of a shell script in place: everything else is preserved byte for byte",
                 Raises{"data.syntax", "data.limit"}, Returns{"the assignments; their text() returns the changed text"},
                 Example{"local data = require \"data\"\n"
                         "local settings = data.edit_assignments(\"# the web\\nPORT=80 # default\\n\")\n"
                         "settings:set(\"PORT\", \"8080\")\n"
                         "print(settings:text())"});
  const Raises refuses{"data.not_top_level", "data.duplicate_key", "data.edit", "usage.argument"};
  module
      .type<assignments::Editor>("AssignmentsText", "A shell text whose assignments are being edited",
                                 &assignments::Editor::subject)
      .observe("get", &assignments::Editor::get, {{"name", "the variable"}},
               "Read the value that a variable has at the end of the script",
               Returns{"nil if it is not set; a ShellExpression if only the shell can compute the value"},
               Raises{"data.not_top_level", "usage.argument"})
      .observe("set", interruptible<&assignments::Editor::set>,
               {{"name", "the variable"},
                {"value", "a string, which is quoted where the shell needs it; or a ShellExpression"},
                {"options", "whether it is exported"}},
               "Set a variable. A new one is added before the first command, or at the end if there is none", refuses,
               Raises{"data.unwritable"})
      .observe("delete", interruptible<&assignments::Editor::erase>, {{"name", "the variable"}},
               "Delete an assignment with its line, if there is one", refuses)
      .observe("list", &assignments::Editor::list, {{"options", "which assignments to list"}},
               "List the assignments at the top level, in the order of the text")
      .observe("text", &assignments::Editor::text, {}, "The current text");
}

void declare_errors(Module& module) {
  module.error<DocumentPlace>("data.syntax", "the text is not valid in its format",
                              "fix the syntax at the line and column in the message");
  module.error<DocumentPlace>("data.duplicate_key", "a key appears twice, and only one of the two would take effect",
                              "remove one of the two");
  module.error<DocumentPlace>("data.number", "neither a Lua number nor a 64-bit integer can hold this number exactly",
                              "put the number in quotes, to read it as text");
  module.error<DocumentPlace>("data.limit", "the document is nested too deeply or too large",
                              "check where the document comes from: such a document is malicious or a mistake");
  module.error<DocumentPlace>("data.mismatch", "the document does not have the expected structure",
                              "change the structure at the line and column in the message to the expected one");
  module.error("data.edit", "the text cannot be changed without changing other parts of it too",
               "edit the text by hand");
  module.error<DocumentPlace>("data.not_top_level",
                              "the value of a shell variable is only known at run time: it is set in a function, "
                              "under a condition, or with another command",
                              "read and edit the script by hand, at the line in the message");
  module.error("data.unwritable", "the value cannot be written: a function, a handle, NaN, or a list with a gap",
               "use a string, a number, a table or ops.null at the path in the message");
}

void declare(Module& module) {
  module.subject(gate::kTouchesNothing);
  module.doc(
      "Documents become tables. A null is `ops.null`, so that it is not lost; integers from 10^14 are `ops.int64`; "
      "strings are kept byte for byte. Lists are marked as such, so that an empty one is written as `[]`; "
      "`data.list` marks one of your own.\n\n"
      "YAML is read by the core schema of YAML 1.2, so `yes` and `no` are strings, and so is a number with a leading "
      "zero (a file mode).\n\n"
      "In an XML path, `property[name=x]` matches by the attribute `name`, or else by the text of the child `<name>` "
      "without the blanks around it. A new element uses the same form as the existing ones, by default an attribute. "
      "`[@name=x]` always means the attribute and `[./name=x]` the child.\n\n"
      "The editors differ from each format's own parser in these points:\n\n"
      "- All: `set` and `delete` refuse a duplicate key.\n"
      "- YAML: a change that aliases would repeat, or that would lose a comment, is refused. If the text is JSON, "
      "new values are written as JSON.\n"
      "- YAML: a list element with a comment between its `-` and its value may be refused.\n"
      "- XML: other files are not loaded. A path that needs an external entity is refused, and so is a DOCTYPE with "
      "parameter entities or default values.\n"
      "- XML: only UTF-8 and ISO-8859-1 are decoded. In GBK and similar encodings, values beyond ASCII are kept and "
      "can be set, but not read.\n"
      "- Shell: a text is read as a shell reads it. Without a `#!` line, `NAME=a b` and `NAME=a;b` are refused, "
      "because systemd reads the whole line as the value.\n"
      "- CSV: rows with only blanks are skipped. Names lose the blanks around them; if the header has a blank after a "
      "separator, values lose their leading blanks.\n\n"
      "Limits (`data.limit`): 64MiB for a text; 1,000,000 lines, values of YAML, words of a shell text, and elements "
      "or attributes of XML; 60 levels of nesting. XML may have any number of lines and levels. `from_csv` has only "
      "the limit of the script's memory; so has `from_json`, with 500 levels. Ctrl-C and deadlines "
      "interrupt every parser; YAML finishes its current line or string first. "
      "TOML is limited to 1MiB, and is parsed without interruption.\n\n"
      "This module has no side effects, so a procedure needs no `data` in its `uses`.");
  module.example(
      "local data = require \"data\"\n"
      "local document = data.from_json('{\"replicas\": 2, \"owner\": null}')\n"
      "document.replicas = document.replicas + 1\n"
      "print(data.to_json(document))");
  declare_json(module);
  declare_yaml(module);
  declare_toml(module);
  declare_editor(module);
  declare_xml(module);
  declare_properties(module);
  declare_assignments(module);
  declare_for_lua(module);
  declare_errors(module);
}

}  // namespace

cli::Binding binding() {
  return {
      .modules =
          {{"data",
            "Documents: read JSON, YAML, TOML and CSV; edit YAML, JSON, XML, INI, properties and shell texts in place",
            declare},
           {"ops.inventory", "Hosts and groups of a site, from YAML and INI files", inventory::declare}},
      .libraries = {{"libfyaml", [] { return std::string(fy_library_version()); }},
                    {"toml++", toml_library_version},
                    {"PCRE2", regex::library_version},
                    {"Expat", [] {
                       const auto version = XML_ExpatVersionInfo();
                       return std::to_string(version.major) + "." + std::to_string(version.minor) + "." +
                              std::to_string(version.micro);
                     }}}};
}

}  // namespace opshost::data
