#include "bindings/keepalived/surgery.hpp"

#include <algorithm>

#include "host/runtime/base/text/text_encoding.hpp"

namespace opshost::keepalived {

namespace {

std::size_t line_start(std::string_view text, std::size_t at) {
  const std::size_t line_break = at == 0 ? std::string_view::npos : text.rfind('\n', at - 1);
  return line_break == std::string_view::npos ? 0 : line_break + 1;
}

/// Where the line break begins: \n, or \r\n.
std::size_t line_end(std::string_view text, std::size_t at) {
  std::size_t end = std::min(text.find('\n', at), text.size());
  while (end > at && text[end - 1] == '\r') --end;
  return end;
}

std::size_t next_line(std::string_view text, std::size_t at) {
  const std::size_t line_break = text.find('\n', at);
  return line_break == std::string_view::npos ? text.size() : line_break + 1;
}

bool is_blank_text(std::string_view text) { return text.find_first_not_of(" \t") == std::string_view::npos; }

/// True if only blanks and a comment follow on the line.
bool is_end_of_statements(std::string_view text, std::size_t at) {
  const std::size_t end = line_end(text, at);
  const std::size_t next = std::min(text.find_first_not_of(" \t", at), end);
  return next == end || begins_comment(text[next]);
}

std::string_view indent_at(std::string_view text, std::size_t at) {
  const std::size_t begin = line_start(text, at);
  return text.substr(begin, std::min(text.find_first_not_of(" \t", begin), text.size()) - begin);
}

std::string_view line_break_of(std::string_view text) {
  const std::size_t line_break = text.find('\n');
  return line_break != std::string_view::npos && line_break > 0 && text[line_break - 1] == '\r' ? "\r\n" : "\n";
}

bool begins_line(std::string_view text, std::size_t at) {
  return is_blank_text(text.substr(line_start(text, at), at - line_start(text, at)));
}

bool is_comment_line(std::string_view text, std::size_t line) {
  const std::size_t first = line + indent_at(text, line).size();
  return first < text.size() && begins_comment(text[first]);
}

/// What the second statement is indented by, relative to the first one; empty if that cannot be seen.
std::string_view step_between(std::string_view text, const Statement& outer, const Statement& inner) {
  if (outer.file != 0 || inner.file != 0 || !begins_line(text, inner.begin)) return {};
  const auto indent = indent_at(text, outer.begin);
  const auto deeper = indent_at(text, inner.begin);
  return deeper.starts_with(indent) ? deeper.substr(indent.size()) : std::string_view();
}

/// What a statement is indented by, relative to its block: as in that block, as the block itself, or as elsewhere.
std::string step_in(std::string_view text, const Tree& tree, std::size_t owner) {
  const Statement& block = tree.statements[owner];
  std::string_view step;
  if (owner != 0) {
    if (block.next > owner + 1) step = step_between(text, block, tree.statements[owner + 1]);
    if (step.empty() && block.owner != 0) step = step_between(text, tree.statements[block.owner], block);
  }
  for (std::size_t i = 1; i < tree.statements.size() && step.empty(); ++i) {
    const std::size_t around = tree.statements[i].owner;
    if (around != 0) step = step_between(text, tree.statements[around], tree.statements[i]);
  }
  return step.empty() ? "    " : std::string(step);
}

/// The new lines, without the last line break.
std::string lines_of(const std::vector<std::string>& blocks, const std::string& statement, const std::string& indent,
                     const std::string& step, std::string_view line_break) {
  std::string lines;
  std::string deeper = indent;
  for (const auto& block : blocks) {
    lines.append(deeper).append(block).append(" {").append(line_break);
    deeper += step;
  }
  lines += deeper + statement;
  for (std::size_t i = blocks.size(); i > 0; --i) {
    deeper.resize(deeper.size() - step.size());
    lines.append(line_break).append(deeper).append("}");
  }
  return lines;
}

std::string cut(std::string_view text, std::size_t begin, std::size_t end, const std::string& by) {
  return std::string(text.substr(0, begin)) + by + std::string(text.substr(end));
}

}  // namespace

std::string with_value(std::string_view text, const Statement& statement, std::size_t kept, const std::string& value) {
  const std::size_t keyword_end = statement.words[kept - 1].end;
  const bool has_value = statement.words.size() > kept;
  if (value.empty()) return cut(text, keyword_end, statement.end, "");
  if (!has_value) return cut(text, keyword_end, keyword_end, ' ' + value);
  const std::size_t begin = statement.words[kept].begin;
  return cut(text, begin, statement.end, begin == keyword_end ? ' ' + value : value);
}

std::string with_statement(std::string_view text, const Tree& tree, std::size_t owner,
                           const std::vector<std::string>& blocks, const std::string& statement) {
  const std::string line_break(line_break_of(text));
  const std::string step = step_in(text, tree, owner);
  std::size_t end = 0;  // behind the last statement of the block
  std::size_t begin = 0;
  tree.each(owner, [&](std::size_t, const Statement& one) {
    if (one.file != 0 || one.whole_end() < end) return;
    end = one.whole_end();
    begin = one.begin;
  });
  if (end != 0) {
    const std::string indent = std::string(indent_at(text, begin)) + (begins_line(text, begin) ? "" : step);
    const std::size_t at = is_end_of_statements(text, end) ? line_end(text, end) : end;
    return cut(text, at, at, line_break + lines_of(blocks, statement, indent, step, line_break));
  }
  if (owner == 0) {
    const bool needs_break = !text.empty() && !text.ends_with('\n');
    return std::string(text) + (needs_break ? line_break : "") + lines_of(blocks, statement, "", step, line_break) +
           line_break;
  }
  const Statement& block = tree.statements[owner];
  const std::string outer(indent_at(text, block.begin));
  const std::string lines = line_break + lines_of(blocks, statement, outer + step, step, line_break);
  const std::size_t open_end = block.open + 1;
  if (is_end_of_statements(text, open_end)) {
    const std::size_t at = line_end(text, open_end);
    return cut(text, at, at, lines);
  }
  return cut(text, open_end, block.close, lines + line_break + outer);
}

std::string with_statement_before(std::string_view text, const Tree& tree, std::size_t position,
                                  const std::vector<std::string>& blocks, const std::string& statement) {
  const std::size_t top = text.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0;
  const auto start_of = [&](std::size_t at) { return std::max(line_start(text, at), top); };
  const std::size_t line = start_of(tree.statements[position].begin);
  std::size_t at = line;
  while (at > top && is_comment_line(text, start_of(at - 1))) at = start_of(at - 1);
  // Comments that begin the file belong to the file.
  if (at == top) at = line;
  const std::string line_break(line_break_of(text));
  return cut(text, at, at, lines_of(blocks, statement, "", step_in(text, tree, 0), line_break) + line_break);
}

bool can_leave_its_line(std::string_view text, const Statement& statement) {
  const std::size_t end = statement.whole_end();
  return end <= line_end(text, statement.begin) && (statement.condition.empty() || is_end_of_statements(text, end));
}

std::string without_statement(std::string_view text, const Statement& statement) {
  const std::size_t end = statement.whole_end();
  const std::size_t line = line_start(text, statement.begin);
  const bool is_first = begins_line(text, statement.begin);
  const bool is_last = is_end_of_statements(text, end);
  if (is_first && is_last) return cut(text, line, next_line(text, end), "");
  std::size_t begin = statement.begin;
  if (is_last) {
    while (begin > line && is_blank(text[begin - 1])) --begin;
    return cut(text, begin, end, "");
  }
  return cut(text, begin, std::min(text.find_first_not_of(" \t", end), text.size()), "");
}

}  // namespace opshost::keepalived
