// What a statement does to a schema, told from its text. The grammars are those of the manuals of MySQL 8.4 and MariaDB
// 11; tests/bindings/mysql/lab/schema_change_test.lua shows the same statements to a server.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "bindings/mysql/syntax/schema_change.hpp"

namespace opshost::mysql::syntax {

namespace {

std::string kind_name(ActionKind kind) {
  std::string found;
  opshost_enum_choices(&kind, [&](ActionKind choice, const char* name) {
    if (choice == kind) found = name;
  });
  return found;
}

std::string listed(const std::vector<std::string>& list) {
  std::string text;
  for (const std::string& item : list) text += (text.empty() ? "" : ",") + item;
  return text;
}

std::string shown_type(const SchemaAction& action) {
  std::string text = " " + *action.type;
  if (action.length) text += "(" + std::to_string(*action.length);
  if (action.scale) text += "," + std::to_string(*action.scale);
  if (action.length) text += ")";
  if (!action.values.empty()) text += "{" + listed(action.values) + "}";
  if (action.is_unsigned.value_or(false)) text += " unsigned";
  text += !action.nullable ? " ?" : *action.nullable ? " null" : " required";
  if (action.auto_increment) text += " numbered";
  if (action.generated) text += action.stored ? " generated stored" : " generated";
  if (action.on_update) text += " updated";
  if (action.zerofill) text += " zerofill";
  if (action.invisible) text += " invisible";
  if (action.boolean) text += " boolean";
  return text;
}

/// "add_column a int null = 5", "rename_column a -> b".
std::string shown_action(const SchemaAction& action) {
  std::string text = kind_name(action.kind);
  if (action.column) text += " " + *action.column;
  if (action.name) text += " " + *action.name;
  if (!action.columns.empty()) text += " (" + listed(action.columns) + ")";
  if (action.new_name) text += " -> " + *action.new_name;
  if (action.references) text += " to " + *action.references;
  if (action.type) text += shown_type(action);
  if (!action.type && !action.values.empty()) text += " {" + listed(action.values) + "}";
  if (action.default_value) text += (action.default_is_expression ? " := " : " = ") + *action.default_value;
  if (action.charset) text += " charset " + *action.charset;
  if (action.collation) text += " collate " + *action.collation;
  if (action.after) text += " after " + *action.after;
  if (action.first) text += " first";
  return text;
}

/// "ALTER table app.t; add_column a int null", with " !" after the name if rows may change.
std::string shown_change(const SchemaChange& change) {
  std::string text = change.verb;
  if (!change.object.empty()) text += " " + change.object;
  if (change.name) text += " " + (change.database ? *change.database + "." : "") + *change.name;
  if (change.changes_rows) text += " !";
  for (const SchemaAction& action : change.actions) text += "; " + shown_action(action);
  if (!change.skips.empty()) text += " [without " + listed(change.skips) + "]";
  if (change.why) text += " -- " + *change.why;
  return text;
}

std::string told(const std::string& script) {
  std::string text;
  for (const SchemaChange& change : schema_changes(script)) text += (text.empty() ? "" : " | ") + shown_change(change);
  return text;
}

struct Sample {
  const char* sql;
  const char* told;
};

void check_all(const std::vector<Sample>& samples) {
  for (const Sample& sample : samples) {
    CAPTURE(sample.sql);
    CHECK(told(sample.sql) == sample.told);
  }
}

}  // namespace

TEST_CASE("columns that ALTER TABLE adds, changes and drops") {
  check_all({
      {"ALTER TABLE t ADD a INT", "ALTER table t; add_column a int null"},
      {"alter table app.`t` add column if not exists `a``b` integer(5) unsigned not null default 5 after c",
       "ALTER table app.t; add_column a`b int unsigned required = 5 after c"},
      {"ALTER ONLINE IGNORE TABLE IF EXISTS t WAIT 5 ADD (a BIGINT, b CHAR NOT NULL, KEY (a))",
       "ALTER table t !; other IGNORE; add_column a bigint null; add_column b char(1) required; add_index (a)"},
      {"ALTER TABLE t MODIFY a VARCHAR(20) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL DEFAULT 'it''s' FIRST",
       "ALTER table t; modify_column a varchar(20) required = it's charset utf8mb4 collate utf8mb4_bin first"},
      {"ALTER TABLE t CHANGE COLUMN a a DECIMAL(12, 2), CHANGE b c DEC",
       "ALTER table t; change_column a -> a decimal(12,2) null; change_column b -> c decimal(10,0) null"},
      {"ALTER TABLE t DROP a, DROP COLUMN IF EXISTS b CASCADE, RENAME COLUMN c TO d",
       "ALTER table t; drop_column a; drop_column b; rename_column c -> d"},
      {"ALTER TABLE t ALTER a SET DEFAULT -1.5, ALTER COLUMN b DROP DEFAULT, ALTER c SET DEFAULT (UUID())",
       "ALTER table t; set_default a = -1.5; drop_default b; set_default c := UUID()"},
      {"ALTER TABLE t ADD a TIMESTAMP(3) DEFAULT CURRENT_TIMESTAMP(3) ON UPDATE NOW(3) COMMENT 'x'",
       "ALTER table t; add_column a timestamp(3) ? updated := CURRENT_TIMESTAMP(3)"},
      {"ALTER TABLE t ADD a ENUM('x', 'y, z ') DEFAULT 'x', ADD b SET(\"1\") NULL",
       "ALTER table t; add_column a enum{x,y, z} null = x; add_column b set{1} null"},
      {"ALTER TABLE t ADD a INT GENERATED ALWAYS AS (b + (c)) STORED, ADD d INT AS (1) VIRTUAL INVISIBLE",
       "ALTER table t; add_column a int null generated stored; add_column d int null generated invisible"},
      {"ALTER TABLE t ADD a TINYINT(1) /* INVISIBLE */ COMMENT 'ON UPDATE', ADD b TINYINT(2) ZEROFILL",
       "ALTER table t; add_column a tinyint null boolean; add_column b tinyint unsigned null zerofill"},
      {"ALTER TABLE t ADD id SERIAL FIRST",
       "ALTER table t; add_column id bigint unsigned required numbered first; add_unique (id)"},
      {"ALTER TABLE t ADD id BIGINT AUTO_INCREMENT PRIMARY KEY, ADD b INT UNIQUE KEY REFERENCES u (a) ON DELETE SET "
       "NULL",
       "ALTER table t; add_column id bigint required numbered; add_primary_key (id); add_column b int null; add_unique "
       "(b); add_foreign_key (b) to u"},
      {"ALTER TABLE t ADD a BIT(1) DEFAULT b'0', ADD b BOOL DEFAULT TRUE, ADD c DOUBLE PRECISION ZEROFILL",
       "ALTER table t; add_column a bit(1) null = b'0'; add_column b tinyint null boolean = 1; add_column c double "
       "unsigned null zerofill"},
      {"ALTER TABLE t ADD a FLOAT(24), ADD b FLOAT(25), ADD c FLOAT(7,3), ADD d BLOB(70000), ADD e YEAR(4), ADD f JSON",
       "ALTER table t; add_column a float null; add_column b double null; add_column c float(7,3) null; add_column d "
       "mediumblob null; add_column e year null; add_column f json null"},
      {"ALTER TABLE t ADD system INT, ADD type INT, ADD period INT, ADD vector INT, ADD comment TEXT COMMENT 'x'",
       "ALTER table t; add_column system int null; add_column type int null; add_column period int null; add_column "
       "vector int null; add_column comment text null"},
  });
}

TEST_CASE("keys, constraints and the table itself") {
  check_all({
      {"ALTER TABLE t ADD INDEX (a), ADD KEY i USING BTREE (a(10), b DESC) COMMENT 'x' INVISIBLE, ADD INDEX type (c)",
       "ALTER table t; add_index (a); add_index i (a,b); add_index type (c)"},
      {"ALTER TABLE t ADD FULLTEXT i (a) WITH PARSER ngram, ADD SPATIAL INDEX (b), ADD UNIQUE ((LOWER(a)))",
       "ALTER table t; add_index i (a); add_index (b); add_unique"},
      {"ALTER TABLE t ADD CONSTRAINT u UNIQUE KEY (a), ADD CONSTRAINT PRIMARY KEY (a, b), ADD CHECK (a > 0)",
       "ALTER table t; add_unique u (a); add_primary_key (a,b); add_check"},
      {"ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (a) REFERENCES app.u (b) MATCH FULL ON DELETE CASCADE ON UPDATE NO "
       "ACTION, ADD CONSTRAINT c CHECK (a) NOT ENFORCED",
       "ALTER table t; add_foreign_key f (a) to app.u; add_check c"},
      {"ALTER TABLE t DROP PRIMARY KEY, DROP INDEX i, DROP FOREIGN KEY f, DROP CONSTRAINT c, RENAME INDEX i TO j",
       "ALTER table t; drop_primary_key; drop_index i; drop_foreign_key f; drop_constraint c; rename_index i -> j"},
      {"ALTER TABLE t RENAME TO app.u, ALGORITHM=INPLACE, LOCK NONE", "ALTER table t; rename_table -> app.u"},
      {"ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_bin",
       "ALTER table t; convert_charset charset utf8mb4 collate utf8mb4_bin"},
      {"ALTER TABLE t ENGINE=InnoDB ROW_FORMAT DYNAMIC, DEFAULT CHARSET latin1, COMMENT 'new', FORCE",
       "ALTER table t; engine InnoDB; table_option ROW_FORMAT {DYNAMIC}; default_charset charset latin1; table_option "
       "COMMENT {new}; other FORCE"},
      {"ALTER TABLE t ADD PARTITION (PARTITION p VALUES LESS THAN (5))", "ALTER table t; partition ADD PARTITION"},
      {"ALTER TABLE t TRUNCATE PARTITION p", "ALTER table t !; partition TRUNCATE PARTITION"},
      {"ALTER TABLE t ADD a INT PARTITION BY HASH (id) PARTITIONS 4",
       "ALTER table t; add_column a int null; partition PARTITION BY"},
      {"ALTER TABLE t DISABLE KEYS, ORDER BY a DESC, b", "ALTER table t; other DISABLE KEYS; other ORDER BY"},
      {"ALTER TABLE t ALTER INDEX i INVISIBLE", "ALTER table t; other ALTER INDEX i INVISIBLE"},
  });
}

TEST_CASE("what is created, dropped and renamed") {
  check_all({
      {"CREATE TABLE IF NOT EXISTS t (id INT, a INT, PRIMARY KEY (id), KEY k (a)) ENGINE=InnoDB, DEFAULT CHARSET=utf8",
       "CREATE table t; add_column id int required; add_column a int null; add_primary_key (id); add_index k (a); "
       "engine "
       "InnoDB; default_charset charset utf8"},
      {"CREATE OR REPLACE TABLE t (a INT)", "CREATE table t !; or_replace; add_column a int null"},
      {"CREATE TEMPORARY TABLE t (a INT)", "CREATE temporary table t; add_column a int null"},
      {"CREATE TABLE t LIKE app.u; CREATE TABLE t (LIKE u)", "CREATE table t; like app.u | CREATE table t; like u"},
      {"CREATE TABLE t SELECT f(a) FROM u", "CREATE table t; select; call_function f"},
      {"CREATE TABLE t (a INT) PARTITION BY RANGE (a) (PARTITION p VALUES LESS THAN (1)) AS SELECT 1 AS a",
       "CREATE table t; add_column a int null; partition PARTITION BY; select"},
      {"CREATE TABLE t (SELECT 1 AS a)", "CREATE table t; select"},
      {"CREATE INDEX i ON app.t (a, b) ALGORITHM = INPLACE; CREATE UNIQUE INDEX i USING HASH ON t (a)",
       "CREATE index app.t; add_index i (a,b) | CREATE index t; add_unique i (a)"},
      {"DROP INDEX i ON t", "DROP index t; drop_index i"},
      {"DROP TABLE IF EXISTS a, app.b CASCADE", "DROP table a ! | DROP table app.b !"},
      {"DROP TEMPORARY TABLE a", "DROP temporary table a"},
      {"RENAME TABLE a TO b, c TO app.d", "RENAME table a; rename_table -> b | RENAME table c; rename_table -> app.d"},
      {"TRUNCATE t", "TRUNCATE table t !"},
      {"CREATE DATABASE IF NOT EXISTS d DEFAULT CHARACTER SET = utf8mb4 COLLATE utf8mb4_bin; DROP SCHEMA d",
       "CREATE database d.d; default_charset charset utf8mb4; default_charset collate utf8mb4_bin | DROP database d.d "
       "!"},
      {"ALTER DATABASE CHARACTER SET utf8mb4", "ALTER database; default_charset charset utf8mb4"},
      {"CREATE OR REPLACE ALGORITHM = MERGE DEFINER = root@localhost SQL SECURITY INVOKER VIEW v AS SELECT 1",
       "CREATE view v; or_replace -- its body was not read"},
      {"DELIMITER //\nCREATE TRIGGER app.r BEFORE INSERT ON t FOR EACH ROW BEGIN SET NEW.a = 1; END//",
       "CREATE trigger app.r -- its body was not read"},
      {"CREATE PROCEDURE p() SELECT 1", "CREATE procedure p -- its body was not read"},
      {"DROP VIEW a, b", "DROP view a | DROP view b"},
      {"DROP PROCEDURE IF EXISTS p", "DROP procedure p"},
      {"CREATE USER u IDENTIFIED BY 'x'", "CREATE user -- only its first words were read"},
  });
}

TEST_CASE("rows, the session and what runs unseen") {
  check_all({
      {"INSERT IGNORE INTO app.t (a, b) VALUES (1, NOW()), (2, app.f(3))",
       "INSERT table app.t; call_function NOW; call_function app.f"},
      {"INSERT INTO t VALUES (1) ON DUPLICATE KEY UPDATE a = VALUES(a)", "INSERT table t !; on_duplicate_key_update"},
      {"INSERT INTO t (SELECT a FROM u)", "INSERT table t"},
      {"REPLACE t SET a = 1", "REPLACE table t !"},
      {"UPDATE t AS x SET a = 1; UPDATE t, u SET a = 1", "UPDATE table t ! | UPDATE table !"},
      {"DELETE FROM t WHERE a IN (1, 2); DELETE t FROM t JOIN u", "DELETE table t ! | DELETE table !"},
      {"WITH c AS (SELECT 1) DELETE FROM t WHERE a IN (SELECT * FROM c)", "DELETE !"},
      {"LOAD DATA INFILE 'x' INTO TABLE t FIELDS TERMINATED BY ','", "LOAD table t !"},
      {"SELECT COUNT(*) FROM t; (SELECT 1) UNION (SELECT 2); SELECT 1 INTO @a",
       "SELECT; call_function COUNT | SELECT | SELECT; into"},
      {"SET NAMES utf8mb4; SET @a = 1, sql_log_bin = 0; SET SESSION sql_mode = CONCAT(@@sql_mode, ',ANSI')",
       "SET session; set_variable NAMES | SET session; set_variable @a; set_variable sql_log_bin | SET session; "
       "set_variable sql_mode; call_function CONCAT"},
      {"SET GLOBAL a = 1; SET @@global.b := 2; SET PERSIST c = 3; SET @@session.d = 4",
       "SET global; set_variable a | SET global; set_variable b | SET global; set_variable c | SET session; "
       "set_variable "
       "d"},
      {"SET @@`sql_log_bin`=0; SET GLOBAL a=1, SESSION `sql_log_bin`=0",
       "SET session; set_variable sql_log_bin | SET global; set_variable a; set_variable sql_log_bin"},
      {"SET PASSWORD = 'x'", "SET user -- only its first words were read"},
      {"USE app", "USE database app.app"},
      {"CALL app.p(1, 2)", "CALL procedure app.p ! -- what it runs is not in the text"},
      {"PREPARE s FROM @sql; EXECUTE s; DO f(1)",
       "PREPARE -- what it runs is not in the text | EXECUTE ! -- what it runs is not in the text | DO; call_function "
       "f"},
      {"GRANT ALL ON *.* TO u", "GRANT -- only its first words were read"},
  });
}

TEST_CASE("what is not read to its last token is unknown") {
  check_all({
      {"ALTER TABLE t ADD a INT FROBNICATE", "unknown ! -- `FROBNICATE` is not understood here (line 1)"},
      {"SELECT 1;\nALTER TABLE t\n  ADD a FROB", "SELECT | unknown ! -- `FROB` is not understood here (line 3)"},
      {"ALTER TABLE t ADD a", "unknown ! -- it ends too early (line 1)"},
      {"ALTER TABLE t ADD a INT,", "unknown ! -- it ends too early (line 1)"},
      {"ALTER TABLE t ADD order INT", "unknown ! -- `order` is not understood here (line 1)"},
      {"ALTER TABLE \"t\" ADD a INT", "unknown ! -- `\"t\"` is not understood here (line 1)"},
      {"ALTER TABLE t ADD a TEXT(100)",
       "unknown ! -- the character set decides which type TEXT(length) is; write TINYTEXT, TEXT, MEDIUMTEXT or "
       "LONGTEXT"},
      {"ALTER TABLE t ADD a REAL", "unknown ! -- sql_mode decides which type REAL is; write FLOAT or DOUBLE"},
      {"CREATE TABLE t (a INT", "unknown ! -- it ends too early (line 1)"},
      {"DROP TABLE a b", "unknown ! -- `b` is not understood here (line 1)"},
      {"FROBNICATE t", "unknown ! -- no statement begins with FROBNICATE"},
      {"SET STATEMENT a = 1 FOR DROP TABLE t",
       "unknown ! -- SET STATEMENT ... FOR runs another statement, which is not read; write that one alone"},
      {"INSERT INTO t VALUES (1", "unknown ! -- it ends too early (line 1)"},
      {"SELECT \"f\"(1)", "unknown ! -- `\"f\"` is not understood here (line 1)"},
      {"INSERT INTO t VALUES (1))", "unknown ! -- `)` is not understood here (line 1)"},
  });
}

TEST_CASE("with another delimiter, a second statement is not taken for a part of the first") {
  const auto told_whole = [](const std::string& sql) { return told("DELIMITER //\n" + sql + "//"); };
  const std::string trigger = "CREATE TRIGGER r BEFORE INSERT ON t FOR EACH ROW ";
  const std::string hidden = "unknown ! -- `;` is not understood here (line 2)";
  for (const std::string first : {
           "CREATE TABLE t (a INT) PARTITION BY HASH (a)",
           "ALTER TABLE t PARTITION BY HASH (a)",
           "ALTER TABLE t ADD PARTITION (PARTITION p VALUES LESS THAN (5))",
           "CREATE TRIGGER r BEFORE INSERT ON t FOR EACH ROW SET NEW.begin = 1",
           "CREATE TRIGGER r BEFORE INSERT ON t FOR EACH ROW SET NEW.a = CASE 1 WHEN 1 THEN IF(1, 2, 3) ELSE 2 END",
           "CREATE TRIGGER r BEFORE INSERT ON t FOR EACH ROW BEGIN SET NEW.a = 1; END",
           "CREATE PROCEDURE p() SELECT 1 FROM t WHERE a IN (1) FOR UPDATE",
           "CREATE USER u",
           "BEGIN",
       }) {
    CAPTURE(first);
    CHECK(told_whole(first + "; DROP TABLE u") == hidden);
    CHECK(told_whole(first + ";") == told_whole(first));
    CHECK(told_whole(first).find("unknown") == std::string::npos);
  }
  CHECK(told_whole(trigger + "SET NEW.a = begin AND 1; DROP TABLE u") == "unknown ! -- it ends too early (line 2)");
  for (const std::string body : {
           "IF NEW.a > 1 THEN SET NEW.a = IF(NEW.b, 1, 2); ELSEIF (NEW.a) THEN SET NEW.a = 1; ELSE SET NEW.a = 2; END "
           "IF",
           "l: BEGIN DECLARE i INT; WHILE i DO SET i = 1; END WHILE; REPEAT SET i = 2; UNTIL i END REPEAT; END l",
           "BEGIN CASE NEW.a WHEN 1 THEN SET NEW.a = 2; ELSE BEGIN END; END CASE; m: LOOP LEAVE m; END LOOP m; END",
           "BEGIN SET NEW.a = CASE WHEN 1 THEN CASE 1 WHEN 1 THEN 2 END END; DROP TEMPORARY TABLE IF EXISTS x; END",
       }) {
    CAPTURE(body);
    CHECK(told_whole(trigger + body) == "CREATE trigger r -- its body was not read");
  }
}

TEST_CASE("executable comments are read in all ways that servers do") {
  check_all({
      {"ALTER TABLE t ADD a INT /*!50110 NOT NULL */",
       "ALTER table t; add_column a int required | ALTER table t; add_column a int null [without /*!50110]"},
      {"/*!40101 SET NAMES utf8 */; /*!50110 DROP TABLE t */", "SET session; set_variable NAMES | DROP table t !"},
      {"SELECT /*!40001 SQL_NO_CACHE */ 1", "SELECT"},
      {"/*!50003 CREATE*/ /*!50017 DEFINER=`a`@`%`*/ /*!50003 TRIGGER r BEFORE INSERT ON t FOR EACH ROW SET @a = 1 */",
       "CREATE trigger r -- its body was not read"},
      {"ALTER TABLE t ADD a INT /*!50110 NOT NULL */ /*!80023 INVISIBLE FIRST */",
       "ALTER table t; add_column a int required invisible first | ALTER table t; add_column a int required [without "
       "/*!80023] | "
       "ALTER table t; add_column a int null [without /*!50110,/*!80023]"},
      {"ALTER TABLE t ADD a INT /*M!100100 DEFAULT 1 */",
       "ALTER table t; add_column a int null = 1 | ALTER table t; add_column a int null [without /*M!100100]"},
      {"ALTER TABLE t /*!50110 FROB */ ADD a INT",
       "unknown ! -- `FROB` is not understood here (line 1) | ALTER table t; add_column a int null [without /*!50110]"},
      {"ALTER TABLE t ADD a INT /* NOT NULL */ -- FIRST", "ALTER table t; add_column a int null"},
  });
}

TEST_CASE("where a statement is, and its own text") {
  const auto changes = schema_changes("-- first\nDROP TABLE a,\n b;\n\nDROP TABLE c");
  REQUIRE(changes.size() == 3);
  CHECK(changes[0].line == 2);
  CHECK(changes[1].line == 2);
  CHECK(changes[1].text == "DROP TABLE a,\n b");
  CHECK(changes[2].line == 5);
}

}  // namespace opshost::mysql::syntax
