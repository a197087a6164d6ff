#include "bindings/keepalived/editor.hpp"

#include <doctest/doctest.h>

#include "tests/bindings/keepalived/support.hpp"

using namespace opshost;
using namespace opshost::keepalived;
using keepalived_test::refusal;

namespace {

const std::string kText =
    "# head\nglobal_defs {\n  router_id a\n}\nvrrp_instance V {\n    priority 100 # why\n    nopreempt\n    "
    "authentication "
    "{\n        auth_type PASS\n        auth_pass old\n    }\n    virtual_ipaddress {\n        192.0.2.1/24 dev eth0\n "
    "       # "
    "192.0.2.9\n    }\n    unicast_peer { 192.0.2.2 }\n    track_script {\n    }\n}\n";

/// The text after one edit.
std::string after(const std::string& text, const Path& path, const NewValue& value, const ConfOptions& options = {}) {
  Editor editor(text, options);
  editor.set(path, value);
  return editor.text();
}
std::string without(const std::string& text, const Path& path) {
  Editor editor(text, {});
  editor.erase(path);
  return editor.text();
}

std::string replaced(std::string text, const std::string& old, const std::string& by) {
  const std::size_t at = text.find(old);
  REQUIRE(at != std::string::npos);
  return text.replace(at, old.size(), by);
}

std::string shown(const std::optional<std::vector<ValueWord>>& words) {
  if (!words) return "nil";
  std::string text = "{";
  for (const auto& word : *words) {
    if (text.size() > 1) text += ", ";
    text += std::holds_alternative<Secret>(word) ? "secret " + std::get<Secret>(word).reveal()
                                                 : std::get<std::string>(word);
  }
  return text + "}";
}

/// Why an edit is refused; the text has to stay as it was.
std::string edit_refusal(const std::string& text, const Path& path, const NewValue& value,
                         const ConfOptions& options = {}) {
  Editor editor(text, options);
  const std::string problem = refusal([&] { editor.set(path, value); });
  CHECK(editor.text() == text);
  return problem;
}

}  // namespace

TEST_CASE("get returns the words behind the path") {
  const Editor editor(kText, {});
  CHECK(shown(editor.get({"vrrp_instance V", "priority"})) == "{100}");
  CHECK(shown(editor.get({"vrrp_instance V", "nopreempt"})) == "{}");
  CHECK(shown(editor.get({"vrrp_instance V", "preempt"})) == "nil");
  CHECK(shown(editor.get({"vrrp_instance W", "preempt"})) == "nil");
  CHECK(shown(editor.get({"vrrp_instance"})) == "{V}");
  CHECK(shown(editor.get({"vrrp_instance V", "virtual_ipaddress", "192.0.2.1/24"})) == "{dev, eth0}");
  CHECK(shown(editor.get({"vrrp_instance V", "authentication", "auth_pass"})) == "{secret old}");
}

TEST_CASE("a value is replaced, added and taken away in its line") {
  CHECK(after(kText, {"vrrp_instance V", "priority"}, 90.0) == replaced(kText, "100", "90"));
  CHECK(after(kText, {"vrrp_instance V", "priority"}, true) == replaced(kText, "priority 100", "priority"));
  CHECK(after(kText, {"vrrp_instance V", "nopreempt"}, "x y") == replaced(kText, "nopreempt", "nopreempt x y"));
  CHECK(after(kText, {"vrrp_instance"}, "W") == replaced(kText, "vrrp_instance V", "vrrp_instance W"));
  CHECK(after(kText, {"vrrp_instance V", "authentication", "auth_pass"}, Secret("a #{b", "")) ==
        replaced(kText, "auth_pass old", "auth_pass \"a #{b\""));
  CHECK(after("a b \\\nc d", {"a"}, 0.5) == "a 0.5\nc d");
  CHECK(after("a\"b\"\n", {"a"}, "c") == "a c\n");
}

TEST_CASE("an address may be named without its prefix length") {
  const Path path{"vrrp_instance V", "virtual_ipaddress", "192.0.2.1"};
  CHECK(shown(Editor(kText, {}).get(path)) == "{dev, eth0}");
  CHECK(after(kText, path, "dev eth1") == replaced(kText, "dev eth0", "dev eth1"));
  CHECK(without(kText, path) == replaced(kText, "        192.0.2.1/24 dev eth0\n", ""));
}

TEST_CASE("a new statement stands behind the last one of its block") {
  CHECK(after(kText, {"vrrp_instance V", "virtual_ipaddress", "192.0.2.3/24"}, true) ==
        replaced(kText, "dev eth0\n", "dev eth0\n        192.0.2.3/24\n"));
  CHECK(after(kText, {"vrrp_instance V", "unicast_peer", "192.0.2.3"}, true) ==
        replaced(kText, "{ 192.0.2.2 }", "{ 192.0.2.2\n        192.0.2.3 }"));
  CHECK(after(kText, {"vrrp_instance V", "track_script", "check"}, "weight 5") ==
        replaced(kText, "track_script {\n", "track_script {\n        check weight 5\n"));
  CHECK(after(kText, {"vrrp_instance V", "track_interface", "eth1"}, true) ==
        replaced(kText, "track_script {\n    }\n",
                 "track_script {\n    }\n    track_interface {\n        eth1\n    }\n"));
  CHECK(after("vrrp_instance V {\r\n\tvirtual_ipaddress { }\r\n}",
              {"vrrp_instance V", "virtual_ipaddress", "192.0.2.1"},
              true) == "vrrp_instance V {\r\n\tvirtual_ipaddress {\r\n\t\t192.0.2.1\r\n\t}\r\n}");
  CHECK(after("vrrp_instance V {\n}", {"global_defs", "router_id"}, "a") ==
        "global_defs {\n    router_id a\n}\nvrrp_instance V {\n}");
  CHECK(after("# only a comment", {"global_defs", "router_id"}, "a") ==
        "# only a comment\nglobal_defs {\n    router_id a\n}\n");
}

TEST_CASE("a statement goes with its lines, its block and its comment") {
  CHECK(without(kText, {"vrrp_instance V", "priority"}) == replaced(kText, "    priority 100 # why\n", ""));
  CHECK(without(kText, {"vrrp_instance V", "unicast_peer", "192.0.2.2"}) == replaced(kText, "{ 192.0.2.2 }", "{ }"));
  CHECK(without(kText, {"vrrp_instance V", "unicast_peer"}) == replaced(kText, "    unicast_peer { 192.0.2.2 }\n", ""));
  CHECK(without(kText, {"global_defs"}) == replaced(kText, "global_defs {\n  router_id a\n}\n", ""));
  CHECK(without(kText, {"vrrp_instance V", "preempt"}) == kText);
  CHECK(without("a { b 1 } # c\nd", {"d"}) == "a { b 1 } # c\n");
  CHECK(without("a {\n b\n c }", {"a", "c"}) == "a {\n b\n }");
}

TEST_CASE("a value that would be read as something else is refused") {
  const auto problem = [](const NewValue& value) {
    return edit_refusal(kText, {"vrrp_instance V", "priority"}, value);
  };
  const std::string argument = "usage.argument: argument 2 \"value\": ";
  CHECK(problem("") == argument + "it is empty; pass true for a keyword without a value");
  CHECK(problem(false) == argument + "false is not a valid value; use `delete` to remove a statement");
  CHECK(problem("a\nb") == argument + "it has to be one line");
  CHECK(problem("a#b") == argument + "a # or ! begins a comment; put the word in quotes (\")");
  CHECK(problem("a}") == argument + "a { or } belongs to a block; put the word in quotes (\")");
  CHECK(problem("\"a") == argument + "a quote is not closed; add the second one");
  CHECK(problem("a\\") == argument + "it ends in a backslash, which keepalived reads as part of the word; delete it");
  CHECK(problem(Secret("a\"b", "")) == argument +
                                           "keepalived.conf cannot hold a secret with quotes, backslashes or line "
                                           "breaks; choose another one");
  CHECK(edit_refusal(kText, {}, true) ==
        "usage.argument: argument 1 \"path\": it is empty; name a statement by its first words");
}

TEST_CASE("what a person has to decide is refused, with its lines") {
  const Path priority{"vrrp_instance V", "priority"};
  const std::string begin = "vrrp_instance V {\n";
  CHECK(edit_refusal(begin + " priority 1\n priority 2\n}\n", priority, 3.0) ==
        "keepalived.edit: \"priority\" in \"vrrp_instance V\" appears in lines 2 and 3, and only one of them counts; "
        "delete the "
        "others by hand");
  CHECK(edit_refusal(begin + "}\n" + begin + "}\n", priority, 3.0) ==
        "keepalived.edit: \"vrrp_instance V\" appears in lines 1 and 3; add more words to the path to select one, or "
        "merge them by hand");
  CHECK(edit_refusal("$P=5\n" + begin + " priority $P\n}\n", priority, 3.0) ==
        "keepalived.edit: \"priority\" in \"vrrp_instance V\" comes from a definition that line 3 uses; edit the "
        "definition by "
        "hand");
  CHECK(edit_refusal(begin + " ~SEQ(A,1,1) priority ${A}\n}\n", priority, 3.0) ==
        "keepalived.edit: \"priority\" in \"vrrp_instance V\" comes from the ~SEQ or ~LST in line 2; edit it by hand");
  CHECK(edit_refusal(begin + " @b priority 5\n}\n", priority, 3.0, {.config_id = "a"}) ==
        "keepalived.edit: line 2 has \"priority\" in \"vrrp_instance V\" for other hosts only (@b); edit it by hand");
  CHECK(edit_refusal(begin + " include x.conf\n}\n", priority, 3.0) ==
        "keepalived.edit: \"priority\" in \"vrrp_instance V\" may be in a file that line 2 includes (include x.conf); "
        "pass the texts of included files as `files`");
  CHECK(edit_refusal(begin + " include x.conf\n}\n", priority, 3.0,
                     {.files = keepalived_test::Files{{"x.conf", "\npriority 1"}}}) ==
        "keepalived.edit: \"priority\" in \"vrrp_instance V\" is in the included file x.conf, line 2; edit that "
        "file");
  CHECK(edit_refusal(begin + "}\nvrrp_instance W {\n}\n", {"vrrp_instance X", "priority"}, 3.0) ==
        "keepalived.edit: there is no \"vrrp_instance X\"; there are: V, W");
  CHECK(edit_refusal(begin + "}\n", {"vrrp_instance V", "virtual_ipaddress"}, "192.0.2.1") ==
        "keepalived.edit: there is no \"virtual_ipaddress\" in \"vrrp_instance V\", which is a block; name a statement "
        "in it");
  CHECK(edit_refusal(begin + "}\n", {"vrrp_instance V"}, "x") ==
        "keepalived.edit: \"vrrp_instance V\" is a block; name a statement in it");
  CHECK(edit_refusal("vrrp_instance V\npriority 1\n", priority, 3.0) ==
        "keepalived.edit: \"vrrp_instance V\" in line 1 has no block { }; add the block by hand");
  CHECK(edit_refusal("", {"global_defs", ""}, 3.0) ==
        "usage.argument: argument 1 \"path\": a step is empty; name a statement by its first words");
  CHECK(edit_refusal("", {"notify \\"}, 3.0) ==
        "keepalived.edit: \"notify \\\" ends in a backslash or an open quote, which joins it with the value; "
        "remove that character from the path");
}

TEST_CASE("a statement is not added behind a definition that closes its block") {
  CHECK(edit_refusal("$LAST=priority 5 }\nvrrp_instance V {\n $LAST\n", {"vrrp_instance V", "advert_int"}, 3.0) ==
        "keepalived.edit: the change cannot be made in place without changing something else; edit the text by hand");
}

TEST_CASE("a new global_defs stands before the instances, which copy its defaults") {
  const Path path{"global_defs", "router_id"};
  CHECK(after("! head\n$ID=a\n\n# the first\nvrrp_instance V {\n}\n", path, "$ID") ==
        "! head\n$ID=a\n\nglobal_defs {\n    router_id $ID\n}\n# the first\nvrrp_instance V {\n}\n");
  CHECK(after("\xEF\xBB\xBFvrrp_instance V {\n}\n", path, "a") ==
        "\xEF\xBB\xBFglobal_defs {\n    router_id a\n}\nvrrp_instance V {\n}\n");
  CHECK(after("! head\r\nvrrp_instance V {\r\n}\r\n", path, "a") ==
        "! head\r\nglobal_defs {\r\n    router_id a\r\n}\r\nvrrp_instance V {\r\n}\r\n");
}

TEST_CASE("a new global_defs stands behind the definition of its value, or is refused") {
  const Path path{"global_defs", "router_id"};
  const std::string added = "global_defs {\n    router_id $ID\n}\n";
  CHECK(after("net_namespace x\n$ID=a\nvrrp_instance V {\n}\n", path, "$ID") ==
        "net_namespace x\n$ID=a\n" + added + "vrrp_instance V {\n}\n");
  ConfOptions options;
  options.files = {{"/names", "$ID=a\n"}, {"/instances", "vrrp_instance V {\n}\n"}};
  CHECK(after("include /names\ninclude /instances\n", path, "$ID", options) ==
        "include /names\n" + added + "include /instances\n");
  CHECK(edit_refusal("vrrp_instance V {\n}\n$ID=a\n", path, "$ID") ==
        "keepalived.edit: the change cannot be made in place without changing something else; edit the text by hand");
}

TEST_CASE("an edit does not move a brace away from its condition") {
  const ConfOptions options{.config_id = "a"};
  const std::string why =
      " shares a condition (@ID) with a { or }, so the change could break the file for other hosts; edit it by hand";
  for (const std::string peers : {" @a unicast_peer { 192.0.2.2 }\n", " @a unicast_peer {\n @a 192.0.2.2\n @a }\n"}) {
    CHECK(edit_refusal("vrrp_instance V {\n" + peers + "}\n", {"vrrp_instance V", "unicast_peer", "192.0.2.3"}, true,
                       options) == "keepalived.edit: \"unicast_peer\" in \"vrrp_instance V\" in line 2" + why);
  }
  Editor closing("vrrp_instance V {\n@a priority 5 }\n@b priority 6 }\n", options);
  CHECK(refusal([&] { closing.erase({"vrrp_instance V", "priority"}); }) ==
        "keepalived.edit: \"priority\" in \"vrrp_instance V\" in line 2" + why);
  Editor opening("@a vrrp_instance V {\n@b vrrp_instance W {\n priority 5\n}\n", options);
  CHECK(refusal([&] { opening.erase({"vrrp_instance V"}); }) == "keepalived.edit: \"vrrp_instance V\" in line 1" + why);

  Editor lines("vrrp_instance V {\n @a priority 5\n @a unicast_peer { 192.0.2.2 }\n @b priority 6\n}\n", options);
  lines.erase({"vrrp_instance V", "unicast_peer"});
  lines.set({"vrrp_instance V", "priority"}, 7.0);
  lines.set({"vrrp_instance V", "nopreempt"}, true);
  CHECK(lines.text() == "vrrp_instance V {\n @a priority 7\n @b priority 6\n nopreempt\n}\n");
}

TEST_CASE("an address is found without its prefix length, also with further words") {
  CHECK(after(kText, {"vrrp_instance V", "virtual_ipaddress", "192.0.2.1 dev"}, "eth1") ==
        replaced(kText, "eth0", "eth1"));
  CHECK(without(kText, {"vrrp_instance V", "virtual_ipaddress", "192.0.2.1 dev eth0"}) ==
        replaced(kText, "        192.0.2.1/24 dev eth0\n", ""));
}

TEST_CASE("a value that makes its line too long is refused") {
  CHECK(edit_refusal(kText, {"vrrp_instance V", "notify"}, std::string(1100, 'x')) ==
        "keepalived.edit: the line would be longer than 1022 bytes, which keepalived cannot read; choose a shorter "
        "value");
}

TEST_CASE("a password may begin with a percent sign") {
  const auto tree = read_statements(replaced(kText, "auth_pass old", "auth_pass %old"), {});
  for (const auto& problem : tree.problems) CHECK(problem.code != "template");
}

TEST_CASE("a definition can be the new value") {
  Editor editor("$P=5\nvrrp_instance V {\n priority 1\n}\n", {});
  editor.set({"vrrp_instance V", "priority"}, "$P");
  CHECK(editor.text() == "$P=5\nvrrp_instance V {\n priority $P\n}\n");
  CHECK(shown(editor.get({"vrrp_instance V", "priority"})) == "{5}");
}

TEST_CASE("passwords are masked by their place") {
  const Editor editor(
      "$PW=abc\n$DB_PASSWORD=x\n$N=5\nvrrp_instance V {\n authentication {\n  auth_type PASS\n  auth_pass 1 # was "
      "2\r\n }\n "
      "auth_hmac {\n  key 1 0123\n  mode enforce\n }\n}\n# auth_pass 3\n#password 4\n! key 5\nSSL {\n password 6\n key "
      "/etc/key\n}\n~LST({A,P},{1,q},{2,r}) x auth_pass ${P}\n@b auth_pass $PW",
      {.config_id = "a"});
  CHECK(editor.masked() ==
        "$PW=***\n$DB_PASSWORD=***\n$N=5\nvrrp_instance V {\n authentication {\n  auth_type PASS\n  auth_pass ***\r\n "
        "}\n "
        "auth_hmac {\n  key ***\n  mode enforce\n }\n}\n# auth_pass ***\n#password ***\n! key ***\nSSL {\n password "
        "***\n key "
        "/etc/key\n}\n~LST ***\n@b auth_pass ***");
}

TEST_CASE("a password in the command of a script is masked") {
  const Editor editor(
      "vrrp_script db {\n script \"mysqladmin -uroot -pS3cret ping\"\n interval 2\n}\nvrrp_script more {\n"
      " script \"/usr/bin/mariadb --port=3306 --password=S3cret\"\n script \"mysqladmin -p ping\"\n}\n",
      {});
  CHECK(editor.masked() ==
        "vrrp_script db {\n script \"mysqladmin -uroot -p ***\n interval 2\n}\nvrrp_script more {\n"
        " script \"/usr/bin/mariadb --port=3306 --password=***\n script \"mysqladmin -p ping\"\n}\n");
}
