#include "bindings/data/xml/tree.hpp"

#include <expat.h>

#include <algorithm>
#include <array>
#include <exception>
#include <memory>
#include <set>

#include "bindings/data/limits.hpp"
#include "bindings/data/xml/encoding.hpp"
#include "host/runtime/base/text/utf8.hpp"

namespace opshost::data::xml {

namespace {

/// expat recurses for each entity inside another one.
constexpr std::size_t kMostEntities = 1000;
/// How much longer than the text its entities may make it. expat checks that from 8 MiB on.
constexpr float kMostGrowth = 2;

constexpr std::string_view kXmlBlanks = " \t\r\n";

// expat 2.9 deprecates the functions whose types are too small for large texts on some platforms.
#if XML_MAJOR_VERSION > 2 || (XML_MAJOR_VERSION == 2 && XML_MINOR_VERSION >= 9)
constexpr auto* current_byte_index = XML_GetCurrentByteIndex64;
constexpr auto* current_byte_count = XML_GetCurrentByteCount64;
#else
constexpr auto* current_byte_index = XML_GetCurrentByteIndex;
constexpr auto* current_byte_count = XML_GetCurrentByteCount;
#endif

struct FreeParser {
  void operator()(XML_ParserStruct* parser) const { XML_ParserFree(parser); }
};

/// Names of the declared entities that expat expands completely, to a text.
using Entities = std::set<std::string, std::less<>>;

/// The first reference to an entity that is neither one of XML's own five nor declared; npos: none.
std::size_t find_foreign_entity(std::string_view text, const Entities& declared) {
  constexpr std::array<std::string_view, 5> kOwn{"lt", "gt", "amp", "apos", "quot"};
  for (std::size_t at = text.find('&'); at != std::string_view::npos; at = text.find('&', at + 1)) {
    const auto rest = text.substr(at + 1);
    if (rest.starts_with('#')) continue;
    const auto name = rest.substr(0, rest.find(';'));
    if (!std::ranges::contains(kOwn, name) && !declared.contains(name)) return at;
  }
  return std::string_view::npos;
}

std::string entity_at(std::string_view text, std::size_t at) {
  return printable(text.substr(at, text.find(';', at) - at + 1));
}

Error too_many(const Source& source, std::size_t at, std::size_t most, const char* of_what) {
  return source.error("data.limit", at, "there are more than " + std::to_string(most) + " " + of_what);
}

/// Counts what looks like a start tag or an attribute, also in comments. expat would first read all attributes of a
/// tag.
void check_counts(const Source& source) {
  const auto text = source.text;
  std::size_t elements = 0;
  std::size_t attributes = 0;
  char before = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (before == '<' && c != '/' && c != '!' && c != '?' && ++elements > kMostParts) {
      throw too_many(source, at - 1, kMostParts, "elements");
    }
    if (before == '=' && (c == '"' || c == '\'') && ++attributes > kMostParts) {
      throw too_many(source, at, kMostParts, "attributes");
    }
    if (before != '=' || !kXmlBlanks.contains(c)) before = c;
  }
}

class Reader {
 public:
  explicit Reader(const Source& source)
      : source_(source),
        text_(source.text),
        encoding_(encoding_of(source).kind),
        parser_(XML_ParserCreate(encoding_ == Encoding::Kind::utf8 ? "UTF-8" : "ISO-8859-1")) {
    if (parser_ == nullptr) throw std::bad_alloc();
    XML_SetUserData(parser_.get(), this);
    XML_SetBillionLaughsAttackProtectionMaximumAmplification(parser_.get(), kMostGrowth);
    XML_SetEntityDeclHandler(parser_.get(), call<&Reader::take_entity>);
    XML_SetAttlistDeclHandler(parser_.get(), call<&Reader::take_attribute_declaration>);
    XML_SetExternalEntityRefHandler(
        parser_.get(),
        [](XML_Parser parser, const XML_Char*, const XML_Char*, const XML_Char*, const XML_Char*) -> int {
          call<&Reader::take_external_entity>(XML_GetUserData(parser));
          return XML_STATUS_OK;
        });
    XML_SetSkippedEntityHandler(parser_.get(), call<&Reader::take_skipped_entity>);
    XML_SetElementHandler(parser_.get(), call<&Reader::begin_element>, call<&Reader::end_element>);
    XML_SetCharacterDataHandler(parser_.get(), call<&Reader::take_text>);
    XML_SetCdataSectionHandler(parser_.get(), call<&Reader::take_cdata_mark>, call<&Reader::take_cdata_mark>);
  }

  std::vector<Element> run() && {
    const auto status = XML_Parse(parser_.get(), text_.data(), static_cast<int>(text_.size()), 1);
    if (failure_) std::rethrow_exception(failure_);
    if (status != XML_STATUS_OK) fail();
    return std::move(elements_);
  }

 private:
  /// Calls a method for expat, which is C: an exception must not pass through it.
  template <auto Method, class... Args>
  static void call(void* self, Args... args) {
    Reader& reader = *static_cast<Reader*>(self);
    if (reader.failure_) return;
    try {
      check_interrupt();
      (reader.*Method)(args...);
    } catch (...) {
      reader.failure_ = std::current_exception();
      XML_StopParser(reader.parser_.get(), XML_FALSE);
    }
  }

  /// The place of what expat has just read.
  [[nodiscard]] std::size_t begin_of_event() const {
    return static_cast<std::size_t>(current_byte_index(parser_.get()));
  }
  [[nodiscard]] std::size_t end_of_event() const {
    return begin_of_event() + static_cast<std::size_t>(current_byte_count(parser_.get()));
  }

  /// `value` is nullptr for an entity in another file.
  void take_entity(const XML_Char* name, int is_parameter, const XML_Char* value, int length, const XML_Char* /*base*/,
                   const XML_Char* /*system*/, const XML_Char* /*id*/, const XML_Char* /*notation*/) {
    if (++entity_count_ > kMostEntities) throw too_many(source_, begin_of_event(), kMostEntities, "entities");
    if (is_parameter != 0) {
      throw source_.error("data.syntax", begin_of_event(),
                          "the DOCTYPE declares the parameter entity %" + printable(name) +
                              ";, which is not expanded here; write what it means where it is used");
    }
    if (value == nullptr) return;
    const std::string_view text(value, static_cast<std::size_t>(length));
    if (find_foreign_entity(text, entities_) == std::string_view::npos) entities_.emplace(name);
  }

  void take_attribute_declaration(const XML_Char* /*element*/, const XML_Char* name, const XML_Char* /*type*/,
                                  const XML_Char* default_value, int /*is_required*/) const {
    if (default_value == nullptr) return;
    throw source_.error("data.syntax", begin_of_event(),
                        "the DOCTYPE gives the attribute " + printable(name) +
                            " a default value; write the value in the elements, and delete the declaration");
  }

  void take_external_entity() { elements_[open_.back()].external = begin_of_event(); }

  /// True if `value`, which expat made of these bytes of the text, has bytes that it took for Latin-1 and are not.
  [[nodiscard]] bool is_undecoded(std::string_view value, std::string_view bytes) const {
    if (encoding_ != Encoding::Kind::undecoded || is_ascii_text(value)) return false;
    return !is_ascii_text(bytes) || find_foreign_entity(bytes, {}) != std::string_view::npos;
  }

  void take_skipped_entity(const XML_Char* /*name*/, int /*is_parameter*/) const {
    throw foreign_entity(begin_of_event());
  }

  [[nodiscard]] Error foreign_entity(std::size_t at) const {
    return source_.error("data.syntax", at,
                         "the entity " + entity_at(text_, at) +
                             " comes from a DTD, which is not loaded, or is not declared; write the character itself");
  }

  void begin_element(const XML_Char* /*name*/, const XML_Char** attributes) {
    if (text_[begin_of_event()] != '<') {
      throw source_.error("data.syntax", begin_of_event(),
                          "the entity " + entity_at(text_, begin_of_event()) +
                              " contains elements, which cannot be edited there; write them here instead");
    }
    Element element{.depth = open_.size(), .begin = begin_of_event(), .tag_end = end_of_event()};
    const auto tag = text_.substr(element.begin, element.tag_end - element.begin);
    // expat leaves such a reference in an attribute out, silently, where a DTD is named.
    const std::size_t entity = find_foreign_entity(tag, entities_);
    if (entity != std::string_view::npos) throw foreign_entity(element.begin + entity);
    element.name = tag.substr(1, tag.find_first_of(" \t\r\n/>") - 1);
    for (std::size_t at = element.begin + 1 + element.name.size(); *attributes != nullptr; attributes += 2) {
      element.attributes.push_back(attribute_behind(at, attributes[1]));
      at = element.attributes.back().value_end + 1;
    }
    element.text_begin = element.text_end = element.tag_end;
    open_.push_back(elements_.size());
    elements_.push_back(std::move(element));
  }

  /// Finds an attribute in a tag that expat has checked.
  [[nodiscard]] Attribute attribute_behind(std::size_t at, const XML_Char* value) const {
    const std::size_t begin = text_.find_first_not_of(kXmlBlanks, at);
    const std::size_t name_end = text_.find_first_of(" \t\r\n=", begin);
    const std::size_t quote = text_.find_first_of("\"'", name_end);
    const std::size_t end = text_.find(text_[quote], quote + 1);
    return {.name = text_.substr(begin, name_end - begin),
            .value = value,
            .begin = begin,
            .value_begin = quote + 1,
            .value_end = end,
            .is_undecoded = is_undecoded(value, text_.substr(quote, end - quote))};
  }

  void end_element(const XML_Char* /*name*/) {
    Element& element = elements_[open_.back()];
    open_.pop_back();
    element.content_end = begin_of_event();
    element.end = end_of_event();
    element.next = elements_.size();
    if (element.text_begin == element.text_end) element.text_begin = element.text_end = element.content_end;
  }

  void take_text(const XML_Char* text, int length) {
    extend_text();
    Element& element = elements_[open_.back()];
    const std::string_view piece(text, static_cast<std::size_t>(length));
    element.text += piece;
    element.is_undecoded =
        element.is_undecoded || is_undecoded(piece, text_.substr(begin_of_event(), end_of_event() - begin_of_event()));
  }

  void take_cdata_mark() { extend_text(); }

  /// What expat has just read belongs to the text of the open element.
  void extend_text() {
    Element& element = elements_[open_.back()];
    if (element.text_begin == element.text_end) {
      element.text_begin = begin_of_event();
    } else if (element.text_end < begin_of_event()) {
      // All pieces of an entity have the place of its reference.
      element.is_text_split = true;
    }
    element.text_end = end_of_event();
  }

  [[noreturn]] void fail() const {
    const XML_Error code = XML_GetErrorCode(parser_.get());
    if (code == XML_ERROR_NO_MEMORY) throw std::bad_alloc();
    const std::size_t at = std::min(begin_of_event(), text_.size());
    if (code == XML_ERROR_AMPLIFICATION_LIMIT_BREACH) {
      throw source_.error("data.limit", at, "its entities make it more than twice as long, and longer than 8MiB");
    }
    const std::size_t entity =
        code == XML_ERROR_UNDEFINED_ENTITY ? find_foreign_entity(text_.substr(at), entities_) : std::string_view::npos;
    if (entity != std::string_view::npos) throw foreign_entity(at + entity);
    const bool may_be_bad = code == XML_ERROR_INVALID_TOKEN && encoding_ == Encoding::Kind::utf8;
    const std::size_t bad = may_be_bad ? find_ill_formed(text_) : std::string_view::npos;
    if (bad != std::string_view::npos) {
      throw source_.error("data.syntax", bad, "this byte is not UTF-8; save the text as UTF-8 to change it in place");
    }
    throw source_.error("data.syntax", at, problem(code));
  }

  [[nodiscard]] std::string problem(XML_Error code) const {
    const Element* open = open_.empty() ? nullptr : &elements_[open_.back()];
    const std::string name = open == nullptr ? "" : "<" + printable(open->name) + ">" + source_.in_line(open->begin);
    switch (code) {
      case XML_ERROR_TAG_MISMATCH:
        return "this end tag does not match " + name + ", which is open; rename one of the two";
      case XML_ERROR_NO_ELEMENTS:
        return open == nullptr ? "the text has no element" : name + " is not closed; add its end tag";
      case XML_ERROR_INVALID_TOKEN:
        return "this is not well-formed XML; in texts and attributes, & is written &amp; and < is written &lt;";
      case XML_ERROR_MISPLACED_XML_PI:
        return "there is text before <?xml; delete it, including spaces and line breaks";
      default:
        return std::string(XML_ErrorString(code)) + "; fix the XML at this position";
    }
  }

  const Source& source_;
  std::string_view text_;
  Encoding::Kind encoding_;
  std::unique_ptr<XML_ParserStruct, FreeParser> parser_;
  Entities entities_;
  std::size_t entity_count_ = 0;
  std::vector<Element> elements_;
  std::vector<std::size_t> open_;  ///< positions in elements_
  std::exception_ptr failure_;
};

}  // namespace

const Attribute* Element::attribute(std::string_view wanted) const {
  const auto found = std::find_if(attributes.begin(), attributes.end(),
                                  [&](const Attribute& attribute) { return attribute.name == wanted; });
  return found == attributes.end() ? nullptr : &*found;
}

std::vector<Element> read_elements(const Source& source) {
  check_size(source.text, source.file);
  check_counts(source);
  return Reader(source).run();
}

void check_complete(const Source& source, const Element& element) {
  if (element.external == std::string_view::npos) return;
  throw source.error("data.mismatch", element.external,
                     "a part of <" + printable(element.name) + "> is in the file of the entity " +
                         entity_at(source.text, element.external) +
                         ", which is not loaded; edit that file, or write its content here");
}

}  // namespace opshost::data::xml
