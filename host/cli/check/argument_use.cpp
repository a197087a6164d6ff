#include "host/cli/check/argument_use.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "host/runtime/base/error.hpp"
#include "host/runtime/lua/source/script_files.hpp"
#include "host/runtime/lua/source/source_lexer.hpp"

namespace opshost::cli {

namespace {

/// What the tokens of one file show.
struct SourceFacts {
  bool has_own_dots = false;  ///< `...` outside of functions
  bool returns_value = false;
  bool defines = false;
  bool has_define = false;
  bool reads_args = false;
  bool loads_unknown_code = false;
  bool declares_options = false;
  std::vector<std::string> flags{};
  std::vector<std::string> modules;
};

bool is_name(const Token& token, std::string_view name) {
  return token.kind == Token::Kind::name && token.text == name;
}

/// Follows the nesting of blocks.
class OpenBlocks {
 public:
  void add(const Token& token) {
    const bool opens = token.is("function") || token.is("do") || token.is("if") || token.is("repeat");
    if (opens) is_function_.push_back(token.is("function"));
    if ((token.is("end") || token.is("until")) && !is_function_.empty()) is_function_.pop_back();
  }
  [[nodiscard]] bool in_function() const { return std::count(is_function_.begin(), is_function_.end(), true) > 0; }

 private:
  std::vector<bool> is_function_;
};

/// `after`: a copy of the lexer, after the name `require`.
void note_require(SourceLexer after, SourceFacts& facts) {
  auto name = after.next();
  const bool has_parentheses = name.is("(");
  if (has_parentheses) name = after.next();
  if (name.kind != Token::Kind::string || !name.is_plain || (has_parentheses && !after.next().is(")"))) {
    facts.loads_unknown_code = true;
    return;
  }
  facts.modules.emplace_back(name.text);
  facts.defines = facts.defines || name.text == "ops.procedure" || name.text == "ops.library";
}

/// Notes `NAME = param.KIND` and `NAME = procedure.param.KIND`. `after`: a copy of the lexer, after the `=`.
void note_parameter(const Token& name, SourceLexer after, SourceFacts& facts) {
  auto owner = after.next();
  if (is_name(owner, "procedure") && after.next().is(".")) owner = after.next();
  if (!is_name(owner, "param") || !after.next().is(".")) return;
  std::string flag(name.text);
  std::ranges::replace(flag, '_', '-');
  facts.flags.push_back("--" + flag);
}

/// Built-in files always write `ops.args`. In other files, `ops` may have any name.
SourceFacts facts_of_source(const std::string& text, bool is_built_in) {
  SourceFacts facts;
  OpenBlocks blocks;
  SourceLexer lexer(text);
  Token previous;
  Token owner;  // the token before `previous`
  Token before_owner;
  for (auto token = lexer.next(); token.kind != Token::Kind::end; token = lexer.next()) {
    if (token.kind == Token::Kind::broken) break;
    blocks.add(token);
    if (token.is("...") && !blocks.in_function()) facts.has_own_dots = true;
    const bool may_be_table = token.kind == Token::Kind::name || token.is("(");
    if (previous.is("return") && may_be_table && !blocks.in_function()) facts.returns_value = true;
    if (is_name(token, "define")) facts.defines = facts.has_define = true;
    const bool is_string = token.kind == Token::Kind::string;
    const bool is_args = token.text == "args" && (is_string || previous.is("."));
    if (is_args && (!is_built_in || is_name(owner, "ops"))) facts.reads_args = true;
    // Also require("ops").options.
    const bool is_of_ops = previous.is(".") && (owner.is(")") ? before_owner : owner).text == "ops";
    if (is_name(token, "options") && is_of_ops) facts.declares_options = true;
    if (token.is("=") && previous.kind == Token::Kind::name) note_parameter(previous, lexer, facts);
    const bool loads = is_name(token, "dofile") || is_name(token, "loadfile") || is_name(token, "loadstring") ||
                       (is_name(token, "load") && !previous.is(".") && !previous.is(":"));
    if (loads) facts.loads_unknown_code = true;
    if (is_name(token, "require") && !previous.is(".") && !previous.is(":")) note_require(lexer, facts);
    before_owner = owner;
    owner = previous;
    previous = token;
  }
  // They load only other built-in files and the site's settings.
  if (is_built_in) facts.loads_unknown_code = false;
  return facts;
}

}  // namespace

ArgumentUse argument_use_of(const std::string& text, const lua::Vm& vm) {
  const auto script = facts_of_source(text, false);
  ArgumentUse use{.is_procedure = script.returns_value && script.has_define, .may_read = script.has_own_dots};
  auto folders = vm.options().script_path;
  if (!vm.script_folder().empty()) folders.insert(folders.begin(), vm.script_folder());
  std::set<std::string> seen;
  std::vector<std::string> pending;
  const auto add = [&](const SourceFacts& facts) {
    use.may_read = use.may_read || facts.reads_args || facts.loads_unknown_code;
    if (script.returns_value && (facts.defines || facts.loads_unknown_code)) use.may_be_procedure = true;
    use.declares_options = use.declares_options || (facts.declares_options && !use.is_procedure);
    use.flags.insert(facts.flags.begin(), facts.flags.end());
    for (const auto& module : facts.modules) {
      if (seen.insert(module).second) pending.push_back(module);
    }
  };
  add(script);
  while (!pending.empty() && !use.is_procedure) {
    const std::string module = std::move(pending.back());
    pending.pop_back();
    try {
      const auto source = lua::find_script(module, folders);
      if (source) add(facts_of_source(source->text, source->built_in));
    } catch (const Error&) {
      // `require` reports the file, if the script gets that far.
      add({.loads_unknown_code = true, .modules = {}});
    }
  }
  if (use.declares_options) use.may_be_procedure = false;
  return use;
}

}  // namespace opshost::cli
