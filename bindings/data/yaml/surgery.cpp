#include "bindings/data/yaml/surgery.hpp"

#include <algorithm>

#include "bindings/data/yaml/json_style.hpp"
#include "bindings/data/yaml/value.hpp"
#include "host/runtime/base/error.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::yaml {

namespace {

/// A node and its position in its parent.
struct Spot {
  const Node* node = nullptr;
  const Node* owner = nullptr;  ///< the parent; nullptr for the document's root
  const Node* name = nullptr;   ///< only in a map
  std::size_t position = 0;
};

bool is_block(const Node& node) { return node.style == Style::block; }
bool has_block_text(const Node& node) { return node.style == Style::literal || node.style == Style::folded; }

class Surgeon {
 public:
  Surgeon(const Tree& tree, const Node& root) : tree_(tree), root_(root), text_(tree.text()) {}

  [[nodiscard]] Spot find(const Path& path) const {
    Spot spot{.node = &root_};
    for (const auto& step : path) {
      const Node& owner = *spot.node;
      spot = std::holds_alternative<std::string>(step) ? entry_of(owner, std::get<std::string>(step))
                                                       : element_of(owner, std::get<std::size_t>(step));
      if (tree_.is_alias(owner, spot.position)) refuse("it goes through an alias");
    }
    return spot;
  }

  [[nodiscard]] Edited replace(const Spot& spot, const Value& value) const {
    const Node& old = *spot.node;
    if (old.is_alias_target) refuse("aliases refer to it");
    const bool in_flow = spot.owner != nullptr && !is_block(*spot.owner);
    const bool is_short = in_flow || is_one_line(value);
    const bool has_lines = is_block(old) || has_block_text(old);
    const bool has_place = old.end > old.begin && !has_lines;
    const auto edited = [&](std::size_t begin, std::size_t end, const std::string& by) {
      // Comments above the first line of a block belong to it.
      return Edited{.text = cut(begin, end, by),
                    .own_begin = std::min(old.begin, next_line(begin)),
                    .own_end = std::max(end, old.end)};
    };
    if (json_) return edited(old.begin, old.end, json_->write(value, json_indent(spot)));
    if (is_short && has_place) return edited(old.begin, old.end, as_before(old, value, in_flow));
    if (in_flow) refuse("it has no position of its own in the text");
    const std::size_t begin = behind_indicator(spot);
    const std::size_t end = std::max(begin, content_end(old));
    if (spot.owner == nullptr) return edited(old.begin, end, write_without_break(value));
    // A comment on the line of the name or dash stays there.
    if (is_short) {
      const std::string text = " " + scalar_text(value, false);
      return has_lines ? edited(begin, own_end(spot), text + comment_above(old, begin)) : edited(begin, end, text);
    }
    std::string block = without_break(write_indented(value, indent_of(spot) + 2, spot.name == nullptr));
    const auto comment = has_lines ? comment_above(old, begin) : std::string(text_.substr(end, line_end(end) - end));
    block.insert(std::min(block.find('\n'), block.size()), comment);
    return edited(begin, has_lines ? own_end(spot) : line_end(end), block);
  }

  [[nodiscard]] Edited add_entry(const Spot& map, const std::string& name, const Value& value) const {
    if (map.node->is_alias_target) refuse("aliases refer to it");
    const Value entry(ValueMap{{name, value}});
    if (map.node->entries.empty()) return replace(map, entry);
    const auto& [last_name, last] = map.node->entries.back();
    if (json_) return add_json(last_name->begin, last->end, json_->write(name, {}) + json_->colon, value);
    if (!is_block(*map.node)) {
      const std::string flow = scalar_text(entry, true);
      const std::size_t end = std::max(last->end, last_name->end);
      return {.text = cut(end, end, ", " + flow.substr(1, flow.size() - 2))};
    }
    const std::size_t end = line_end(end_of_entry(*last_name, *last));
    const std::string indent(column(map.node->entries.front().first->begin), ' ');
    const auto block = without_break(write_indented(value, indent.size() + 2, false));
    return {.text = cut(end, end, "\n" + indent + quoted_name(name) + ":" + block)};
  }

  [[nodiscard]] Edited add_element(const Spot& list, const Value& value) const {
    if (list.node->is_alias_target) refuse("aliases refer to it");
    if (list.node->elements.empty()) return replace(list, ValueList{value});
    const Node& last = *list.node->elements.back();
    if (json_) return add_json(last.begin, last.end, "", value);
    if (!is_block(*list.node)) return {.text = cut(last.end, last.end, ", " + scalar_text(value, true))};
    const std::size_t indent = column(dash_of(last));
    const std::size_t end = line_end(end_of_element(last));
    const auto block = without_break(write_indented(value, indent + 2, true));
    return {.text = cut(end, end, "\n" + std::string(indent, ' ') + "-" + block)};
  }

  [[nodiscard]] Edited remove(const Spot& spot, const Spot& owner) const {
    if (owner.node->is_alias_target) refuse("aliases refer to it");
    const bool is_map = spot.name != nullptr;
    const std::size_t count = is_map ? owner.node->entries.size() : owner.node->elements.size();
    if (count == 1) return replace(owner, is_map ? Value(ValueMap()) : Value(ValueList()));
    return is_block(*owner.node) ? remove_lines(spot) : remove_in_flow(spot, *owner.node, count);
  }

 private:
  [[noreturn]] void refuse(const std::string& problem) const {
    throw Error("data.edit", "the change cannot be made in place: " + problem + "; change it by hand");
  }

  /// The indentation for a JSON value with a line for each member; nullopt: its neighbours share a line, so it does
  /// too.
  [[nodiscard]] std::optional<std::string> json_indent(const Spot& spot) const {
    const Node& old = *spot.node;
    const bool has_members = !old.entries.empty() || !old.elements.empty();
    if (json_->unit.empty() || (has_members && !indent_before(text_, first_member(old)))) return std::nullopt;
    if (spot.owner == nullptr) return "";
    return indent_before(text_, spot.name != nullptr ? spot.name->begin : old.begin);
  }

  /// Adds a member after the last one, which is at [begin, end). `name` is empty in a list.
  [[nodiscard]] Edited add_json(std::size_t begin, std::size_t end, const std::string& name, const Value& value) const {
    const auto indent = indent_before(text_, begin);
    return {.text = cut(end, end, (indent ? ",\n" + *indent : json_->comma) + name + json_->write(value, indent))};
  }

  [[nodiscard]] Spot entry_of(const Node& owner, const std::string& name) const {
    for (std::size_t i = 0; i < owner.entries.size(); ++i) {
      const auto& [key, value] = owner.entries[i];
      if (key->text == name) return {.node = value, .owner = &owner, .name = key, .position = i};
    }
    refuse("it comes from a merged map");
  }
  [[nodiscard]] Spot element_of(const Node& owner, std::size_t position) const {
    if (position > owner.elements.size()) refuse("the list has no such element");
    return {.node = owner.elements[position - 1], .owner = &owner, .position = position - 1};
  }

  /// Inserted text uses the line breaks of the document.
  [[nodiscard]] std::string cut(std::size_t begin, std::size_t end, const std::string& by) const {
    std::string changed(text_.substr(0, begin));
    for (const char c : by) {
      if (c == '\n' && has_carriage_returns_) changed += '\r';
      changed += c;
    }
    return changed += text_.substr(end);
  }

  [[nodiscard]] std::size_t line_start(std::size_t offset) const {
    const std::size_t line_break = offset == 0 ? std::string_view::npos : text_.rfind('\n', offset - 1);
    return line_break == std::string_view::npos ? 0 : line_break + 1;
  }
  /// Offset of the line break that ends the line.
  [[nodiscard]] std::size_t line_end(std::size_t offset) const {
    const std::size_t end = std::min(text_.find('\n', offset), text_.size());
    return has_carriage_returns_ && end > offset && text_[end - 1] == '\r' ? end - 1 : end;
  }
  [[nodiscard]] std::size_t next_line(std::size_t offset) const {
    return std::min(std::min(text_.find('\n', offset), text_.size()) + 1, text_.size());
  }
  [[nodiscard]] std::size_t column(std::size_t offset) const { return offset - line_start(offset); }

  /// Offset of the end of the content. The end of a block node is the start of the next node, with the comments in
  /// between.
  [[nodiscard]] std::size_t content_end(const Node& node) const {
    if (node.kind == NodeKind::map && is_block(node) && !node.entries.empty()) {
      return end_of_entry(*node.entries.back().first, *node.entries.back().second);
    }
    if (node.kind == NodeKind::list && is_block(node) && !node.elements.empty()) {
      return end_of_element(*node.elements.back());
    }
    std::size_t end = std::min(node.end, text_.size());
    if (!has_block_text(node)) return end;
    // The blank lines at the end of a "|+" block are content.
    if (node.text.ends_with("\n\n")) return line_end(line_start(text_.rfind('\n', end - 1)));
    while (end > node.begin && std::string_view(" \r\n").contains(text_[end - 1])) --end;
    return end;
  }

  [[nodiscard]] std::size_t end_of_entry(const Node& name, const Node& value) const {
    // An alias refers to a node elsewhere; a missing value has no text.
    const bool is_elsewhere = value.begin < name.end || is_absent(value);
    return is_elsewhere ? line_end(name.end) : content_end(value);
  }

  /// A missing value starts where the text before it ends.
  static bool is_absent(const Node& node) { return node.begin == node.end; }

  [[nodiscard]] std::size_t end_of_element(const Node& element) const {
    return is_absent(element) ? dash_of(element) + 1 : content_end(element);
  }

  [[nodiscard]] std::size_t dash_of(const Node& element) const {
    if (is_absent(element)) return dash_behind(element.begin);
    const auto before_blanks = [&](std::size_t offset) {
      return text_.substr(0, offset).find_last_not_of(" \r\n") + 1;
    };
    std::size_t at = before_blanks(element.begin);
    // Such a text begins in the line after its "|".
    if (has_block_text(element)) at = before_blanks(text_.find_first_of("|>", line_start(at)));
    if (at == 0 || text_[at - 1] != '-') refuse("there is more between \"-\" and the list's element");
    return at - 1;
  }

  [[nodiscard]] std::size_t dash_behind(std::size_t at) const {
    while (at < text_.size() && text_[at] != '-') {
      const bool is_between = std::string_view(" \r\n#").contains(text_[at]);
      if (!is_between) refuse("there is no \"-\" where the list's element should be");
      at = text_[at] == '#' ? next_line(at) : at + 1;
    }
    return at;
  }

  /// Offset after its ":" or "-".
  [[nodiscard]] std::size_t behind_indicator(const Spot& spot) const {
    if (spot.owner == nullptr) return spot.node->begin;
    if (spot.name == nullptr) return dash_of(*spot.node) + 1;
    std::size_t at = spot.name->end;
    while (at < text_.size() && text_[at] == ' ') ++at;
    if (at >= text_.size() || text_[at] != ':') refuse("there is no \":\" after its key");
    return at + 1;
  }

  [[nodiscard]] std::size_t indent_of(const Spot& spot) const {
    return spot.name != nullptr ? column(spot.name->begin) : column(dash_of(*spot.node));
  }

  /// The text between ":" or "-" and a block that starts on the next line: " # a comment", or nothing.
  [[nodiscard]] std::string comment_above(const Node& old, std::size_t begin) const {
    const auto line = text_.substr(begin, line_end(begin) - begin);
    const std::size_t mark = line.find_first_not_of(has_block_text(old) ? " |>+-0123456789" : " ");
    if (mark == std::string_view::npos || line[mark] != '#' || mark == 0 || line[mark - 1] != ' ') return {};
    const std::size_t blanks = line.find_last_not_of(' ', mark - 1);
    return std::string(line.substr(blanks == std::string_view::npos ? 0 : blanks + 1));
  }

  /// Offset of the end of its last line. Comments below a block belong to it if they are indented like its content.
  [[nodiscard]] std::size_t own_end(const Spot& spot) const {
    const Node& node = *spot.node;
    std::size_t end = line_end(spot.name != nullptr ? end_of_entry(*spot.name, node) : end_of_element(node));
    if (!is_block(node) && !has_block_text(node)) return end;
    const std::size_t indent = indent_of(spot);
    for (std::size_t line = next_line(end); line < text_.size(); line = next_line(line)) {
      const std::size_t first = std::min(text_.find_first_not_of(' ', line), text_.size());
      const bool is_blank = first == text_.size() || text_[first] == '\n' || text_[first] == '\r';
      if (is_blank) continue;
      if (text_[first] != '#' || first - line <= indent) break;
      end = line_end(line);
    }
    return end;
  }

  [[nodiscard]] Edited remove_lines(const Spot& spot) const {
    const std::size_t begin = spot.name != nullptr ? spot.name->begin : dash_of(*spot.node);
    const std::size_t end = own_end(spot);
    const auto edited = [&](std::size_t from, std::size_t to) {
      return Edited{.text = cut(from, to, ""), .own_begin = begin, .own_end = end};
    };
    const auto before = text_.substr(line_start(begin), column(begin));
    if (before.find_first_not_of(' ') == std::string_view::npos) return edited(line_start(begin), next_line(end));
    // The first name of a list element is on the line of its "-". If it is deleted, the next one moves up, unless there
    // are comments between them.
    const bool is_last =
        spot.position + 1 == (spot.name != nullptr ? spot.owner->entries.size() : spot.owner->elements.size());
    if (is_last) refuse("it follows another element's \"-\"");
    const std::size_t next = spot.name != nullptr ? spot.owner->entries[spot.position + 1].first->begin
                                                  : dash_of(*spot.owner->elements[spot.position + 1]);
    const auto between = text_.substr(std::min(end, next), next - std::min(end, next));
    if (!between.contains('#')) return edited(begin, next);
    return edited(line_start(begin) + before.find_last_not_of(' ') + 1, end);
  }

  [[nodiscard]] Edited remove_in_flow(const Spot& spot, const Node& owner, std::size_t count) const {
    const auto begin_of = [&](std::size_t i) {
      return spot.name != nullptr ? owner.entries[i].first->begin : owner.elements[i]->begin;
    };
    const auto edited = [&](std::size_t begin, std::size_t end) {
      return Edited{.text = cut(begin, end, ""), .own_begin = begin_of(spot.position), .own_end = spot.node->end};
    };
    if (spot.position + 1 < count) return edited(begin_of(spot.position), begin_of(spot.position + 1));
    const std::size_t before =
        spot.name != nullptr ? owner.entries[spot.position - 1].second->end : owner.elements[spot.position - 1]->end;
    return edited(before, spot.node->end);
  }

  static bool is_one_line(const Value& value) {
    const auto* list = value.get_if<ValueList>();
    const auto* map = value.get_if<ValueMap>();
    const auto* text = value.get_if<std::string>();
    return (list == nullptr || list->empty()) && (map == nullptr || map->empty()) &&
           (text == nullptr || !text->contains('\n'));
  }

  /// Keeps the quotes that a text had.
  static std::string as_before(const Node& old, const Value& value, bool in_flow) {
    const auto* text = value.get_if<std::string>();
    if (text == nullptr || old.kind != NodeKind::scalar) return scalar_text(value, in_flow);
    std::string json = escaped_text(*text);
    const bool needs_escapes = json.contains('\\') || !is_utf8(*text);
    if (old.style == Style::double_quoted && !needs_escapes) return json;
    if (old.style == Style::single_quoted && !needs_escapes && !text->contains('\'')) {
      return "'" + *text + "'";
    }
    return scalar_text(value, in_flow);
  }

  static std::string quoted_name(const std::string& name) { return scalar_text(Value(name), false); }
  static std::string without_break(std::string text) {
    if (text.ends_with('\n')) text.pop_back();
    return text;
  }
  static std::string write_without_break(const Value& value) { return without_break(write(value)); }

  const Tree& tree_;
  const Node& root_;
  std::string_view text_;
  std::optional<JsonStyle> json_ = json_style(tree_, root_);
  bool has_carriage_returns_ = text_.contains("\r\n");
};

}  // namespace

Edited replaced(const Tree& tree, const Node& root, const Path& path, const Value& value) {
  const Surgeon surgeon(tree, root);
  return surgeon.replace(surgeon.find(path), value);
}

Edited with_entry(const Tree& tree, const Node& root, const Path& path, const std::string& name, const Value& value) {
  const Surgeon surgeon(tree, root);
  return surgeon.add_entry(surgeon.find(path), name, value);
}

Edited with_element(const Tree& tree, const Node& root, const Path& path, const Value& value) {
  const Surgeon surgeon(tree, root);
  return surgeon.add_element(surgeon.find(path), value);
}

Edited without(const Tree& tree, const Node& root, const Path& path) {
  const Surgeon surgeon(tree, root);
  const Path owner(path.begin(), path.end() - 1);
  return surgeon.remove(surgeon.find(path), surgeon.find(owner));
}

}  // namespace opshost::data::yaml
