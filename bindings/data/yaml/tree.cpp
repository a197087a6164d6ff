#include "bindings/data/yaml/tree.hpp"

#include <libfyaml.h>

#include <algorithm>
#include <map>
#include <memory>
#include <unordered_map>
#include <unordered_set>

#include "bindings/data/limits.hpp"
#include "bindings/data/yaml/long_lines.hpp"
#include "host/runtime/base/text/text_encoding.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/json/document_error.hpp"

namespace opshost::data::yaml {

namespace {

/// Maximum nesting, because conversions recurse. The limit is that of values from scripts
/// (host/runtime/natives/plain_data.cpp).
constexpr std::size_t kDeepest = 60;
/// Limits the memory for a malicious document.
constexpr std::size_t kMostNodes = 1'000'000;
constexpr std::size_t kMostBlankLines = 1000;

struct DestroyParser {
  void operator()(fy_parser* parser) const { fy_parser_destroy(parser); }
};
struct DestroyDiagnostics {
  void operator()(fy_diag* diagnostics) const { fy_diag_destroy(diagnostics); }
};

std::string text_of(fy_token* token) {
  std::size_t length = 0;
  const char* text = token == nullptr ? nullptr : fy_token_get_text(token, &length);
  return text == nullptr ? std::string() : std::string(text, length);
}

/// "!!str" for "tag:yaml.org,2002:str".
std::string tag_of(fy_token* token) {
  constexpr std::string_view kStandard = "tag:yaml.org,2002:";
  const std::string tag = text_of(token);
  return tag.starts_with(kStandard) ? "!!" + tag.substr(kStandard.size()) : tag;
}

Style scalar_style(fy_token* token) {
  switch (fy_token_scalar_style(token)) {
    case FYSS_SINGLE_QUOTED:
      return Style::single_quoted;
    case FYSS_DOUBLE_QUOTED:
      return Style::double_quoted;
    case FYSS_LITERAL:
      return Style::literal;
    case FYSS_FOLDED:
      return Style::folded;
    default:
      return Style::plain;
  }
}

}  // namespace

/// Builds the tree from libfyaml's events. libfyaml's own documents recurse without a limit, and copy the target of
/// each alias.
class Parser {
 public:
  explicit Parser(Tree& tree) : tree_(tree) {
    fy_diag_cfg silent{};
    fy_diag_cfg_default(&silent);
    silent.fp = nullptr;
    silent.output_fn = [](fy_diag*, void*, const char*, std::size_t) {};
    diagnostics_.reset(fy_diag_create(&silent));
    fy_diag_set_collect_errors(diagnostics_.get(), true);
    fy_parse_cfg config{};
    config.flags = static_cast<fy_parse_cfg_flags>(FYPCF_DEFAULT_VERSION_1_2 | FYPCF_COLLECT_DIAG |
                                                   FYPCF_DISABLE_MMAP_OPT | FYPCF_SLOPPY_FLOW_INDENTATION);
    config.diag = diagnostics_.get();
    parser_.reset(fy_parser_create(&config));
    if (parser_ == nullptr) throw std::bad_alloc();
  }

  void run() {
    check_lines(tree_.text_, tree_.file_);
    const std::size_t nul = tree_.text_.find('\0');
    if (nul != std::string_view::npos) fail_at(nul, "data.syntax", "YAML does not allow NUL bytes");
    // libfyaml treats text with invalid UTF-8 as empty.
    const std::size_t bad = find_ill_formed(tree_.text_);
    if (bad != std::string_view::npos) fail_at(bad, "data.syntax", "this byte is not valid UTF-8, which YAML requires");
    check_blank_lines();
    check_long_lines(tree_.text_, tree_.file_);
    // libfyaml reads a length of 0 as "up to the NUL".
    if (tree_.text_.empty()) return;
    has_false_blank_ = find_false_blank(tree_.text_) != std::string_view::npos;
    if (fy_parser_set_string(parser_.get(), tree_.text_.data(), tree_.text_.size()) != 0) throw std::bad_alloc();
    while (fy_event* event = fy_parser_parse(parser_.get())) {
      const auto free_event = [this](fy_event* done) { fy_parser_event_free(parser_.get(), done); };
      const std::unique_ptr<fy_event, decltype(free_event)> owner(event, free_event);
      check_interrupt();
      take(*event);
    }
    if (fy_parser_get_stream_error(parser_.get())) fail_with_diagnostics();
    check_percent_lines();
  }

 private:
  /// libfyaml needs quadratic time for consecutive blank lines.
  void check_blank_lines() const {
    std::size_t count = 0;
    for (std::size_t begin = 0; begin < tree_.text_.size();) {
      const std::size_t end = std::min(tree_.text_.find('\n', begin), tree_.text_.size());
      const bool is_blank = tree_.text_.substr(begin, end - begin).find_first_not_of(" \t\r") == std::string_view::npos;
      count = is_blank ? count + 1 : 0;
      if (count > kMostBlankLines) {
        fail_at(begin, "data.limit",
                "there are more than " + std::to_string(kMostBlankLines) + " consecutive blank lines");
      }
      begin = end + 1;
    }
  }

  /// libfyaml skips a line that starts with "%" after a document: it expects a directive of the next one.
  void check_percent_lines() const {
    for (std::size_t at = tree_.text_.find('%'); at != std::string_view::npos; at = tree_.text_.find('%', at + 1)) {
      const bool begins_line = at == 0 || tree_.text_[at - 1] == '\n';
      check_interrupt();
      if (!begins_line || is_directive(at) || is_in_scalar(at)) continue;
      fail_at(at, "data.syntax",
              "a line begins with \"%\", which is only allowed for a directive before \"---\"; put it in quotes");
    }
  }

  /// After a directive only directives, comments and blank lines may follow, then "---".
  [[nodiscard]] bool is_directive(std::size_t begin) const {
    auto rest = tree_.text_.substr(begin);
    while (!rest.empty() && std::string_view("%#\r\n").contains(rest.front())) {
      rest.remove_prefix(std::min(rest.find('\n'), rest.size() - 1) + 1);
    }
    return rest.starts_with("---");
  }

  [[nodiscard]] bool is_in_scalar(std::size_t at) const {
    return std::any_of(tree_.nodes_.begin(), tree_.nodes_.end(), [&](const Node& node) {
      return node.kind == NodeKind::scalar && node.begin <= at && at < node.end;
    });
  }

  /// A list or map that is not closed yet.
  struct Open {
    Node* node;
    const Node* name = nullptr;  ///< only in a map: the name whose value comes next
    std::string anchor{};
  };

  void take(const fy_event& event) {
    switch (event.type) {
      case FYET_DOCUMENT_START:
        anchors_.clear();
        break;
      case FYET_SCALAR:
        take_scalar(event.scalar);
        break;
      case FYET_ALIAS:
        take_alias(event.alias.anchor);
        break;
      case FYET_SEQUENCE_START:
        begin(NodeKind::list, event.sequence_start.sequence_start, event.sequence_start.tag,
              event.sequence_start.anchor);
        break;
      case FYET_MAPPING_START:
        begin(NodeKind::map, event.mapping_start.mapping_start, event.mapping_start.tag, event.mapping_start.anchor);
        break;
      case FYET_SEQUENCE_END:
        end(event.sequence_end.sequence_end);
        break;
      case FYET_MAPPING_END:
        end(event.mapping_end.mapping_end);
        break;
      default:
        break;
    }
  }

  Node& make(NodeKind kind, fy_token* token, fy_token* tag) {
    Node& node = tree_.nodes_.emplace_back();
    node.kind = kind;
    node.tag = tag_of(tag);
    const fy_mark* from = token == nullptr ? nullptr : fy_token_start_mark(token);
    const fy_mark* to = token == nullptr ? nullptr : fy_token_end_mark(token);
    node.begin = from == nullptr ? last_end_ : from->input_pos;
    node.end = to == nullptr ? node.begin : to->input_pos;
    last_end_ = std::max(last_end_, node.end);
    if (tree_.nodes_.size() > kMostNodes) {
      tree_.fail("data.limit", node, "there are more than " + std::to_string(kMostNodes) + " values");
    }
    return node;
  }

  void take_scalar(const fy_event_scalar_data& scalar) {
    Node& node = make(NodeKind::scalar, scalar.value, scalar.tag);
    node.text = text_of(scalar.value);
    node.style = scalar_style(scalar.value);
    if (node.style == Style::single_quoted || node.style == Style::double_quoted) with_quotes(node);
    if (has_false_blank_ && node.style == Style::plain) check_blanks(node);
    node.is_anchored = scalar.anchor != nullptr;
    if (node.is_anchored) anchors_[text_of(scalar.anchor)] = &node;
    add(node);
  }

  /// Unusual blanks look like separators, but YAML reads them as letters.
  void check_blanks(const Node& node) const {
    const std::string_view text = node.text;
    for (std::size_t at = find_false_blank(text); at != std::string_view::npos; at = find_false_blank(text, at + 1)) {
      const std::size_t length = decode_utf8(text.substr(at))->length;
      const auto before = text.substr(0, at);
      const auto behind = text.substr(at + length);
      const bool is_behind_name = before.ends_with(':') && !before.contains(' ');
      if (!before.empty() && !behind.empty() && !is_behind_name && behind.front() != '#') continue;
      tree_.fail(
          "data.syntax", node,
          describe(Value(node.text)) + ": " + false_blank_problem(text.substr(at)) + ", or put the text in quotes");
    }
  }

  /// libfyaml's marks exclude the quotes.
  void with_quotes(Node& node) {
    const char quote = node.style == Style::single_quoted ? '\'' : '"';
    const auto text = tree_.text_;
    if (node.begin > 0 && text[node.begin - 1] == quote) --node.begin;
    if (node.end < text.size() && text[node.end] == quote) ++node.end;
    last_end_ = std::max(last_end_, node.end);
  }

  void take_alias(fy_token* token) {
    const std::string name = text_of(token);
    const auto anchor = anchors_.find(name);
    if (anchor == anchors_.end()) {
      const Node& here = make(NodeKind::scalar, token, nullptr);
      const bool is_open =
          std::any_of(open_.begin(), open_.end(), [&](const Open& open) { return open.anchor == name; });
      tree_.fail("data.syntax", here, is_open ? "the alias *" + name + " is recursive" : "there is no anchor &" + name);
    }
    anchor->second->is_alias_target = true;
    if (!open_.empty()) {
      const Node& owner = *open_.back().node;
      const bool is_name = owner.kind == NodeKind::map && open_.back().name == nullptr;
      if (!is_name) {
        tree_.aliases_.push_back({&owner, owner.kind == NodeKind::list ? owner.elements.size() : owner.entries.size()});
      }
    }
    add(*anchor->second);
  }

  void begin(NodeKind kind, fy_token* token, fy_token* tag, fy_token* anchor) {
    Node& node = make(kind, token, tag);
    // A flow collection starts with its bracket; a block collection has no text of its own.
    const bool is_flow = node.begin < tree_.text_.size() && node.end > node.begin &&
                         (tree_.text_[node.begin] == '[' || tree_.text_[node.begin] == '{');
    node.style = is_flow ? Style::flow : Style::block;
    node.is_anchored = anchor != nullptr;
    if (open_.size() >= kDeepest) {
      tree_.fail("data.limit", node, "nested deeper than " + std::to_string(kDeepest) + " levels");
    }
    open_.push_back({.node = &node, .anchor = text_of(anchor)});
  }

  void end(fy_token* token) {
    const Open open = std::move(open_.back());
    open_.pop_back();
    Node& node = *open.node;
    if (node.style == Style::flow) {
      const fy_mark* mark = token == nullptr ? nullptr : fy_token_end_mark(token);
      if (mark != nullptr) node.end = mark->input_pos;
    } else {
      node.end = std::max(node.end, last_end_);
    }
    last_end_ = std::max(last_end_, node.end);
    if (node.kind == NodeKind::map) tree_.allows_duplicates_ ? drop_duplicates(node) : check_names(node);
    if (!open.anchor.empty()) anchors_[open.anchor] = &node;
    add(node);
  }

  /// Adds a finished node to its parent.
  void add(Node& node) {
    if (open_.empty()) {
      tree_.documents_.push_back(&node);
      return;
    }
    Open& around = open_.back();
    if (around.node->kind == NodeKind::list) {
      around.node->elements.push_back(&node);
    } else if (around.name == nullptr) {
      if (node.kind != NodeKind::scalar) tree_.fail("data.syntax", node, "a key must be a string");
      around.name = &node;
    } else {
      around.node->entries.emplace_back(around.name, &node);
      around.name = nullptr;
    }
  }

  /// As in PyYAML, a name keeps its first position and gets its last definition.
  static void drop_duplicates(Node& map) {
    std::unordered_map<std::string_view, std::size_t> positions;
    std::vector<Entry> kept;
    for (const Entry& entry : map.entries) {
      const auto [known, is_new] = positions.try_emplace(entry.first->text, kept.size());
      if (is_new || is_merge(*entry.first)) {
        kept.push_back(entry);
      } else {
        kept[known->second] = entry;
      }
    }
    map.entries = std::move(kept);
  }

  void check_names(const Node& map) {
    std::unordered_set<std::string_view> names;
    for (const auto& [name, value] : map.entries) {
      if (names.insert(name->text).second || is_merge(*name)) continue;
      tree_.fail("data.duplicate_key", *name, "the name " + describe(Value(name->text)) + " appears twice in this map");
    }
  }

  [[noreturn]] void fail_at(std::size_t offset, const char* code, const std::string& problem) const {
    throw document_error(code, tree_.file_, text_place(tree_.text_, offset), problem);
  }

  [[noreturn]] void fail_with_diagnostics() {
    void* iterator = nullptr;
    const fy_diag_error* error = fy_diag_errors_iterate(diagnostics_.get(), &iterator);
    if (error == nullptr) fail_at(last_end_, "data.syntax", "this is not valid YAML");
    // libfyaml counts lines and columns from 1.
    const auto at_least_one = [](int number) { return static_cast<std::size_t>(std::max(number, 1)); };
    const TextPlace place{.line = at_least_one(error->line), .column = at_least_one(error->column)};
    // After "port:", a no-break space makes the parser stumble over a later key.
    const std::string_view text = tree_.text_;
    const std::size_t blank = find_false_blank(text, last_end_);
    if (blank != std::string_view::npos && blank > 0 && text[blank - 1] == ':' &&
        text_place(text, blank).line <= place.line) {
      fail_at(blank, "data.syntax", false_blank_problem(text.substr(blank)));
    }
    throw document_error("data.syntax", tree_.file_, place, error->msg);
  }

  Tree& tree_;
  std::unique_ptr<fy_diag, DestroyDiagnostics> diagnostics_;
  std::unique_ptr<fy_parser, DestroyParser> parser_;
  std::vector<Open> open_;
  std::map<std::string, Node*> anchors_;
  std::size_t last_end_ = 0;
  bool has_false_blank_ = false;
};

Tree::Tree(std::string_view text, std::string file, bool allows_duplicates)
    : text_(text), file_(std::move(file)), allows_duplicates_(allows_duplicates) {
  Parser(*this).run();
}

bool is_merge(const Node& name) { return name.text == "<<" && name.style == Style::plain; }

bool Tree::is_alias(const Node& owner, std::size_t position) const {
  return std::any_of(aliases_.begin(), aliases_.end(),
                     [&](const Alias& alias) { return alias.owner == &owner && alias.position == position; });
}

std::vector<Comment> Tree::comments() const {
  // Inside these ranges a "#" is text. The first line of a literal text, with its "|", is not part of the range.
  std::vector<std::pair<std::size_t, std::size_t>> scalars;
  for (const Node& node : nodes_) {
    if (node.kind == NodeKind::scalar && node.end > node.begin) scalars.emplace_back(node.begin, node.end);
  }
  std::sort(scalars.begin(), scalars.end());
  std::vector<Comment> comments;
  auto scalar = scalars.begin();
  for (std::size_t at = text_.find('#'); at < text_.size(); at = text_.find('#', at + 1)) {
    while (scalar != scalars.end() && scalar->second <= at) ++scalar;
    const bool is_text = scalar != scalars.end() && scalar->first <= at;
    const bool begins_word = at == 0 || std::string_view(" \t\r\n").contains(text_[at - 1]);
    if (is_text || !begins_word) continue;
    std::size_t end = std::min(text_.find('\n', at), text_.size());
    if (text_[end - 1] == '\r') --end;
    comments.push_back({.offset = at, .text = text_.substr(at, end - at)});
    at = end;
  }
  return comments;
}

void Tree::fail(const char* code, const Node& node, const std::string& problem) const {
  throw document_error(code, file_, text_place(text_, node.begin), problem);
}

}  // namespace opshost::data::yaml
