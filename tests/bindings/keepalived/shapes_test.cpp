// Files as people have them: each is read without a false alarm, and an edit changes one value only.
#include "tests/bindings/keepalived/shapes.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "bindings/keepalived/editor.hpp"
#include "tests/bindings/keepalived/support.hpp"

using namespace opshost::keepalived;

TEST_CASE("the reader finds what is wrong with a file, and no more") {
  for (const auto& shape : shapes::all()) {
    CAPTURE(shape.name);
    const auto conf = read_configuration(shape.text, {.config_id = "low"});
    CHECK(keepalived_test::codes(conf) == shape.problems);
    const auto same = std::find_if(conf.instances.begin(), conf.instances.end(),
                                   [&](const auto& one) { return one.name == shape.instance; });
    REQUIRE(same != conf.instances.end());
    CHECK(std::string(shape.written).find(std::to_string(same->priority)) != std::string::npos);
  }
}

TEST_CASE("an edit changes one value, and every other byte stays") {
  for (const auto& shape : shapes::all()) {
    CAPTURE(shape.name);
    Editor editor(shape.text, {.config_id = "low"});
    const Path path{"vrrp_instance " + std::string(shape.instance), "priority"};
    editor.set(path, 42.0);
    std::string expected = shape.text;
    const std::size_t at = expected.find(shape.written);
    REQUIRE(at != std::string::npos);
    expected.replace(at, std::string(shape.written).size(), shape.changed);
    CHECK(editor.text() == expected);
    editor.erase(path);
    expected.erase(at, std::string(shape.changed).size());
    CHECK(editor.text() == expected);
    CHECK_FALSE(editor.get(path));
  }
}

TEST_CASE("a merge conflict is named, with and without a missing brace") {
  const std::string conflict =
      "vrrp_instance V {\n  interface eth0\n  virtual_router_id 1\n<<<<<<< HEAD\n  priority 100\n=======\n  priority "
      "90\n"
      ">>>>>>> other\n  virtual_ipaddress {\n    192.0.2.1\n  }\n}\n";
  const auto conf = read_configuration(conflict, {});
  CHECK(keepalived_test::codes(conf) == "no_router_id merge_conflict merge_conflict duplicate merge_conflict");
  Editor editor(conflict, {});
  CHECK(keepalived_test::refusal([&] { editor.set({"vrrp_instance V", "priority"}, 1.0); }) ==
        "keepalived.edit: \"priority\" in \"vrrp_instance V\" appears in lines 5 and 7, and only one of them counts; "
        "delete "
        "the others by hand");
  CHECK(keepalived_test::refusal([] {
          read_configuration("<<<<<<< a\nvrrp_instance V {\n=======\nvrrp_instance W {\n>>>>>>> b\n  priority 1\n}\n",
                             {});
        }) ==
        "keepalived.syntax: line 2, column 1: \"vrrp_instance V\" has no }; add it; line 1 has a merge "
        "conflict marker: resolve the conflict first");
}
