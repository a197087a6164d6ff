#include "host/runtime/journal/records.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>

#include "host/runtime/base/digest.hpp"
#include "host/runtime/base/secrets/secret.hpp"
#include "host/runtime/base/secrets/secret_patterns.hpp"
#include "host/runtime/base/text/json_parse.hpp"
#include "host/runtime/base/text/json_string.hpp"
#include "host/runtime/base/text/json_text.hpp"
#include "host/runtime/base/text/utf8.hpp"
#include "host/runtime/base/virtual_clock.hpp"

namespace opshost::journal {

namespace {

constexpr std::string_view kBeforeNumber = "{\"n\":";
constexpr std::string_view kBeforeCrc = ",\"crc\":\"";
constexpr std::size_t kCrcLength = 8;
constexpr std::string_view kAfterCrc = "\"}";

std::string crc_text(std::uint32_t crc) {
  std::string digits(kCrcLength, '0');
  for (std::size_t i = kCrcLength; i-- > 0; crc >>= 4U) digits[i] = "0123456789abcdef"[crc & 0xFU];
  return digits;
}

bool has_right_crc(std::string_view line) {
  const auto tail = kBeforeCrc.size() + kCrcLength + kAfterCrc.size();
  if (line.size() < tail || !line.ends_with(kAfterCrc)) return false;
  const auto body = line.substr(0, line.size() - tail);
  line.remove_prefix(body.size());
  return line.starts_with(kBeforeCrc) && line.substr(kBeforeCrc.size(), kCrcLength) == crc_text(crc32c(body));
}

Value text_form(const std::string& text) { return bytes_form(redact(text, TextKind::stored)); }

Value number_form(double number) {
  if (!std::isfinite(number)) return ValueMap{{"$number", std::isnan(number) ? "nan" : number > 0 ? "inf" : "-inf"}};
  // Beyond 2^53 a plain number would be read back as a 64-bit integer, which is another type in Lua.
  if (std::floor(number) != number || std::abs(number) < 0x1p53) return number;
  std::array<char, 32> digits{};
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
  return ValueMap{{"$number", std::string(digits.data(), end)}};
}

bool reads_as_mark(const ValueMap& map) { return map.size() == 1 && map.front().first.starts_with('$'); }

double number_from(const std::string& text) {
  if (text == "nan") return std::nan("");
  if (text == "inf" || text == "-inf") return text.front() == '-' ? -HUGE_VAL : HUGE_VAL;
  double number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

ValueMap map_from(const ValueMap& map) {
  ValueMap plain;
  plain.reserve(map.size());
  for (const auto& [name, element] : map) plain.emplace_back(name, from_journal_form(element));
  return plain;
}

/// nullopt: an element is not a pair of a name and a value.
std::optional<ValueMap> members_from(const ValueList& pairs) {
  ValueMap members;
  members.reserve(pairs.size());
  for (const auto& element : pairs) {
    const auto* pair = element.get_if<ValueList>();
    if (pair == nullptr || pair->size() != 2) return std::nullopt;
    const auto name = from_journal_form(pair->front());
    const auto* text = name.get_if<std::string>();
    if (text == nullptr) return std::nullopt;
    members.emplace_back(*text, pair->back());
  }
  return members;
}

Value unmarked(const ValueMap& map) {
  const auto& [mark, content] = map.front();
  if (mark == "$hex" && content.get_if<std::string>() != nullptr) return from_hex(*content.get_if<std::string>());
  if (mark == "$number" && content.get_if<std::string>() != nullptr) return number_from(*content.get_if<std::string>());
  return map_from(members_of(map));
}

}  // namespace

Value bytes_form(std::string bytes) {
  if (is_utf8(bytes)) return bytes;
  return ValueMap{{"$hex", to_hex(bytes)}};
}

std::string bytes_from(const Value& form) {
  if (const auto* text = form.get_if<std::string>()) return *text;
  const auto plain = from_journal_form(form);
  const auto* bytes = plain.get_if<std::string>();
  return bytes == nullptr ? std::string() : *bytes;
}

std::string bytes_field(const Value& map, std::string_view name) {
  const auto* form = map.field(name);
  return form == nullptr ? std::string() : bytes_from(*form);
}

Value map_form(ValueMap map) {
  if (std::all_of(map.begin(), map.end(), [](const auto& member) { return is_utf8(member.first); }))
    return reads_as_mark(map) ? ValueMap{{"$map", std::move(map)}} : std::move(map);
  ValueList pairs;
  pairs.reserve(map.size());
  for (auto& [name, element] : map) pairs.emplace_back(ValueList{bytes_form(std::move(name)), std::move(element)});
  return ValueMap{{"$pairs", std::move(pairs)}};
}

ValueMap members_of(const ValueMap& form) {
  if (!reads_as_mark(form)) return form;
  const auto& [mark, content] = form.front();
  if (const auto* map = content.get_if<ValueMap>(); mark == "$map" && map != nullptr) return *map;
  const auto* pairs = content.get_if<ValueList>();
  return mark == "$pairs" && pairs != nullptr ? members_from(*pairs).value_or(form) : form;
}

const Value* field_in(const ValueMap& fields, std::string_view name) {
  for (const auto& [known, value] : fields) {
    if (known == name) return &value;
  }
  return nullptr;
}

std::string Record::text(std::string_view name) const {
  const auto* value = field(name);
  return value == nullptr ? std::string() : bytes_from(*value);
}

std::vector<std::string> Record::texts(std::string_view name) const {
  std::vector<std::string> texts;
  const auto* value = field(name);
  const auto* list = value == nullptr ? nullptr : value->get_if<ValueList>();
  if (list != nullptr) std::ranges::transform(*list, std::back_inserter(texts), bytes_from);
  return texts;
}

bool Record::flag(std::string_view name) const {
  const auto* value = field(name);
  const auto* flag = value == nullptr ? nullptr : value->get_if<bool>();
  return flag != nullptr && *flag;
}

std::uint64_t Record::count(std::string_view name) const {
  const auto* value = field(name);
  if (value == nullptr) return 0;
  if (const auto* positive = value->get_if<std::uint64_t>()) return *positive;
  const auto* any = value->get_if<std::int64_t>();
  return any == nullptr || *any < 0 ? 0 : static_cast<std::uint64_t>(*any);
}

std::string encode(const Record& record) { return numbered(record.number, encode_unnumbered(record)); }

std::string encode_unnumbered(const Record& record) {
  std::string text;
  append_json_string(text += ",\"t\":", record.time);
  append_json_string(text += ",\"k\":", record.kind);
  for (const auto& [name, value] : record.fields) {
    append_json_string(text += ',', name);
    append_json_text(text += ':', value);
  }
  if (!record.later_order_time.empty()) append_json_string(text += ",\"order_time\":", record.later_order_time);
  return text;
}

std::string numbered(std::uint64_t number, std::string_view unnumbered) {
  constexpr std::size_t kLongestNumber = 20;
  std::string line;
  line.reserve(kBeforeNumber.size() + kLongestNumber + unnumbered.size() + kBeforeCrc.size() + kCrcLength +
               kAfterCrc.size() + 1);
  line.append(kBeforeNumber).append(std::to_string(number)).append(unnumbered);
  const auto crc = crc_text(crc32c(line));
  return line.append(kBeforeCrc).append(crc).append(kAfterCrc) += '\n';
}

std::uint64_t intact_number(std::string_view line) {
  if (!has_right_crc(line) || !line.starts_with(kBeforeNumber)) return 0;
  std::uint64_t number = 0;
  std::from_chars(line.data() + kBeforeNumber.size(), line.data() + line.size(), number);
  return number;
}

std::optional<Record> decode(std::string_view line) {
  if (line.ends_with('\n')) line.remove_suffix(1);
  if (!has_right_crc(line)) return std::nullopt;
  const auto document = parse_json(line);
  const auto* members = document ? document->get_if<ValueMap>() : nullptr;
  if (members == nullptr || members->size() < 4) return std::nullopt;
  Record record{.number = 0, .time = {}, .kind = {}, .fields = *members};
  record.number = record.count("n");
  record.time = record.text("t");
  record.kind = record.text("k");
  record.fields.erase(record.fields.begin(), record.fields.begin() + 3);
  record.fields.pop_back();
  if (!record.fields.empty() && record.fields.back().first == "order_time") {
    record.later_order_time = bytes_from(record.fields.back().second);
    record.fields.pop_back();
  }
  return record;
}

Value to_journal_form(const Value& value) {
  if (const auto* text = value.get_if<std::string>()) return text_form(*text);
  if (const auto* opaque = value.get_if<Opaque>()) return text_form(opaque->shown);
  if (const auto* number = value.get_if<double>()) return number_form(*number);
  if (const auto* list = value.get_if<ValueList>()) {
    ValueList form;
    form.reserve(list->size());
    for (const auto& element : *list) form.push_back(to_journal_form(element));
    return form;
  }
  if (const auto* map = value.get_if<ValueMap>()) {
    ValueMap form;
    form.reserve(map->size());
    for (const auto& [name, element] : *map) {
      form.emplace_back(redact(name, TextKind::stored),
                        is_secret_field(name, element) ? Value("***") : to_journal_form(element));
    }
    return map_form(std::move(form));
  }
  return value;
}

Value to_exact_form(const Value& value) {
  if (const auto* text = value.get_if<std::string>()) return bytes_form(*text);
  if (const auto* list = value.get_if<ValueList>()) {
    ValueList form;
    for (const auto& element : *list) form.push_back(to_exact_form(element));
    return form;
  }
  const auto* map = value.get_if<ValueMap>();
  if (map == nullptr) return to_journal_form(value);
  ValueMap form;
  for (const auto& [name, element] : *map) form.emplace_back(name, to_exact_form(element));
  return map_form(std::move(form));
}

std::optional<std::string> blanked_place(const Value& value) {
  const auto within = [](const std::string& here, const Value& element) -> std::optional<std::string> {
    auto place = blanked_place(element);
    return place ? std::optional(here + *place) : std::nullopt;
  };
  if (const auto* text = value.get_if<std::string>())
    return redact(*text, TextKind::stored) == *text ? std::nullopt : std::optional<std::string>("");
  if (const auto* list = value.get_if<ValueList>()) {
    for (std::size_t i = 0; i < list->size(); ++i) {
      if (auto place = within("[" + std::to_string(i + 1) + "]", (*list)[i])) return place;
    }
  }
  if (const auto* map = value.get_if<ValueMap>()) {
    for (const auto& [name, element] : *map) {
      if (redact(name, TextKind::stored) != name || is_secret_field(name, element))
        return "." + redact(name, TextKind::stored);
      if (auto place = within("." + name, element)) return place;
    }
  }
  return std::nullopt;
}

Value from_journal_form(const Value& value) {
  if (const auto* list = value.get_if<ValueList>()) {
    ValueList plain;
    plain.reserve(list->size());
    for (const auto& element : *list) plain.push_back(from_journal_form(element));
    return plain;
  }
  const auto* map = value.get_if<ValueMap>();
  if (map == nullptr) return value;
  return reads_as_mark(*map) ? unmarked(*map) : Value(map_from(*map));
}

std::string utc_now() { return record_time(std::chrono::floor<std::chrono::milliseconds>(script_date())); }

std::string record_time(RecordTime moment) {
  using namespace std::chrono;
  const auto today = floor<days>(moment);
  const year_month_day date(today);
  const hh_mm_ss time(moment - today);
  std::string text = "0000-00-00T00:00:00.000Z";
  const auto put = [&text](std::size_t end, auto number) {
    for (auto rest = static_cast<unsigned>(number); rest > 0; rest /= 10) {
      text[--end] = static_cast<char>('0' + rest % 10);
    }
  };
  put(4, static_cast<int>(date.year()));
  put(7, static_cast<unsigned>(date.month()));
  put(10, static_cast<unsigned>(date.day()));
  put(13, time.hours().count());
  put(16, time.minutes().count());
  put(19, time.seconds().count());
  put(23, time.subseconds().count());
  return text;
}

}  // namespace opshost::journal
