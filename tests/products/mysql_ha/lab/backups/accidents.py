"""Generated accidents, each in its own schema. accident_model.py predicts what taking them back must do.

    accidents.py cause FIRST LAST [plain]
                                   creates these seeds' schemas, with accidents and other writes, and prints the GTIDs.
                                   `plain` leaves out triggers and tables without a key
    accidents.py listed SCHEMA     no live row has changed, and SCHEMA.left_rows has exactly the rows that must stay
    accidents.py disturb           changes one row that the script would restore
    accidents.py beside COMMAND... counts visits in the damaged rows for as long as the command runs
    accidents.py restored SCHEMA   the tables are as predicted, and the list is still right
    accidents.py reviewed          review.sql has restored the tables without transactions, and lost no later write
"""
import collections
import json
import os
import pickle
import random
import subprocess
import sys

import pymysql

from accident_model import Model, folded, without_accident

IS_MARIADB = os.environ["LAB_HA_PRODUCT"] == "MariaDB"
server = pymysql.connect(unix_socket=os.environ["LAB_HA_DIR"] + "/db1/run/mysqld/mysqld.sock", user="root",
                         charset="utf8mb4", autocommit=True, use_unicode=False, conv={}, sql_mode="").cursor()

DEADLOCK = 1213
WORD = "VARCHAR(12) COLLATE utf8mb4_general_ci"
# Many values of a type are equal for its collation, or in its text.
TYPES = {
    "BIGINT UNSIGNED": ["0", "18446744073709551615", "18446744073709551614"],
    "DECIMAL(40, 20)": ["1.00000000000000000001", "1", "-0.5"],
    "FLOAT": ["116.40739", "116.40738", "1e-38", "0"],
    "DOUBLE": ["0.1e0 + 0.2e0", "0.3e0", "1.7976931348623157e308"],
    "BIT(64)": ["~0", "~1", "0"],
    "ENUM('', '2', '1', 'it''s')": ["1", "2", "3", "4", "'invalid'"],
    "ENUM('ok', '👍', '👎') CHARSET utf8mb4": ["1", "2", "3"],
    "SET('👍', '👎') CHARSET utf8mb4": ["1", "2", "3"],
    "SET('a', 'b')": ["0", "1", "3"],
    "YEAR": ["0", "2000", "1999"],
    "DATE": ["'0000-00-00'", "'2020-02-29'", "'2020-00-00'"],
    "TIME(3)": ["'-838:59:59'", "'00:00:00.001'", "0"],
    "DATETIME(6)": ["'2026-10-25 02:30:00.000001'", "'2026-10-25 02:30:00'"],
    "TIMESTAMP(6)": ["'2026-10-25 02:30:00.5'", "'2026-10-25 02:30:00'", "0"],
    "CHAR(4) CHARSET cp932": ["X'ED40'", "X'FA5C'", "''"],
    "VARCHAR(9) CHARSET utf16": ["'😀'", "'😁'", "'null'"],
    WORD: ["'e'", "'E'", "'é'", "'e '", "''", "'NULL'"],
    "TEXT CHARSET latin1": ["X'81E9'", "'a\\tb\\n'", "'A\\tb\\n'"],
    "BINARY(3)": ["X'00'", "X'20'", "X'FF27'"],
    "LONGBLOB": ["REPEAT(X'000A0D275C1AFF', 6000)", "CONCAT(REPEAT(X'000A0D275C1AFF', 6000), X'00')", "''"],
    "JSON": ["'{\"a\": [1.5, \"é\"]}'", "'{\"a\": [1.5, \"E\"]}'", "'null'"],
    "POINT": ["POINT(0.1, 2)", "POINT(0.1, 3)"],
}
KEYS = {"INT": [str(n) for n in range(9)], WORD: [f"'{letter}'" for letter in "aAbBcdefg"],
        "DATE": ["'0000-00-00'"] + [f"'2020-01-0{n}'" for n in range(1, 9)]}
CODES = [f"'{letter}'" for letter in "pPqrstuvwx"] + ["NULL"]
NUMBERS = KEYS["INT"]
ODD = ["", "", " it's", "`;", ".é", " -- \\x"]


def quoted(*names):
    return ".".join("`" + name.replace("`", "``") + "`" for name in names)


def attempt(statement):
    """Random statements may break a key."""
    try:
        server.execute(statement)
    except pymysql.MySQLError as error:
        if error.args[0] not in (1062, 1451, 1452, 1761, 1762, 1048):
            raise RuntimeError(statement) from error


class Table:
    """`values` has the possible literals of each column. A link is (column, parent, its column)."""

    def __init__(self, dice, schema, name, columns, key=(), unique=None, links=(), engine="InnoDB"):
        self.schema, self.name = schema, name + dice.choice(ODD)
        self.sql, self.key, self.unique, self.links = quoted(schema, self.name), key, unique, links
        self.engine, self.has_trigger, self.is_altered = engine, False, False
        columns = dict(columns, n=("INT", NUMBERS))
        for number, kind in enumerate(dice.sample(sorted(TYPES), 3)):
            columns[f"v{number}{dice.choice(ODD)}"] = (kind + " NULL", TYPES[kind] + ["NULL"])
        self.values = {column: values for column, (_, values) in columns.items()}
        self.types = {column: kind for column, (kind, _) in columns.items()}
        self.types.update(visits="INT DEFAULT 0", stamp="INT DEFAULT 0")
        parts = [f"{quoted(column)} {kind}" + (" NOT NULL" if column in key else "")
                 for column, kind in self.types.items()]
        if key and dice.random() < 0.5:
            parts += ["touched TIMESTAMP(6) NOT NULL DEFAULT '2020-01-01 03:00:00' ON UPDATE CURRENT_TIMESTAMP(6)",
                      f"twice INT AS (n * 2) {dice.choice(['STORED', 'VIRTUAL'])}",
                      "day DATE AS (DATE(touched)) STORED"]
            self.types.update(touched="TIMESTAMP", twice="INT", day="DATE")
        if key:
            parts.append(f"{dice.choice(['PRIMARY KEY', 'UNIQUE'])} ({', '.join(key)})")
        if unique:
            parts.append(f"UNIQUE ({unique})")
        for column, parent, referenced in links:
            rule = dice.choice(["CASCADE", "CASCADE", "RESTRICT"] + ["SET NULL"] * (column not in key))
            parts.append(f"FOREIGN KEY ({column}) REFERENCES {(parent or self).sql} ({referenced}) "
                         f"ON DELETE {rule} ON UPDATE {rule}")
        server.execute(f"CREATE TABLE {self.sql} ({', '.join(parts)}) ENGINE = {engine}")

    def insert(self, dice):
        return (f"INSERT INTO {self.sql} ({', '.join(map(quoted, self.values))}) "
                f"VALUES ({', '.join(dice.choice(values) for values in self.values.values())})")

    def write(self, dice, share):
        where = f"WHERE n IN ({', '.join(dice.sample(NUMBERS, share))})"
        column = dice.choice(list(self.values) + [self.unique or "n"] * 2)
        choices = [self.insert(dice), f"DELETE FROM {self.sql} {where}",
                   f"UPDATE {self.sql} SET {quoted(column)} = {dice.choice(self.values[column])} {where}"]
        if share > 1:
            choices.append(f"UPDATE IGNORE {self.sql} SET {quoted(column)} = "
                           f"ELT(n + 1, {', '.join(dice.choices(self.values[column], k=len(NUMBERS)))}) {where}"
                           if column in (*self.key, self.unique) else choices[1])
        if self.unique == "position":
            choices.append(f"UPDATE {self.sql} SET position = position + 1 ORDER BY position DESC")
        return dice.choice(choices)

    def visit(self, dice):
        return f"UPDATE {self.sql} SET visits = visits + 1 WHERE n IN ({', '.join(dice.sample(NUMBERS, 4))})"

    def read(self):
        """The rows by their keys. Equal rows of a table without a key are numbered."""
        shown = [f"CAST({quoted(column)} AS DOUBLE)" if kind.startswith("FLOAT")
                 else f"{quoted(column)} | 0" if kind.startswith("ENUM") else quoted(column)
                 for column, kind in self.types.items()]
        server.execute(f"SELECT {', '.join(shown)} FROM {self.sql}")
        rows, seen = {}, collections.Counter()
        for values in server.fetchall():
            row = dict(zip(self.types, values))
            seen[values] += 1
            rows[tuple(folded(row, column) for column in self.key) or (values, seen[values])] = row
        return rows


def add_triggers(dice, schema, watched):
    """Returns the table that they write, if any. Often only some events have a trigger."""
    watched.has_trigger = True
    kind = dice.choice(["stamp", "copy", "log", "keyless log", "counter"])
    if kind == "stamp":
        server.execute(f"CREATE TRIGGER {quoted(schema, 'stamp')} BEFORE {dice.choice(['INSERT', 'UPDATE'])} "
                       f"ON {watched.sql} FOR EACH ROW SET NEW.stamp = NEW.stamp + 1")
        return []
    columns = {"copy": {"id": ("CHAR(40)", ["'x'"])}, "log": {"id": ("INT AUTO_INCREMENT", ["NULL"])},
               "keyless log": {}, "counter": {"id": ("INT", NUMBERS)}}[kind]
    written = Table(dice, schema, "audit", columns, tuple(columns))
    for _ in range(8):
        attempt(written.insert(dice))
    for event in dice.sample(["INSERT", "UPDATE", "DELETE"], dice.choice([1, 2, 3, 3])):
        row = "NEW" if event == "INSERT" else "OLD"
        body = (f"REPLACE INTO {written.sql} (id, n) VALUES (SHA1({row}.id), {row}.n)" if kind == "copy"
                else f"UPDATE {written.sql} SET stamp = stamp + {-1 if event == 'DELETE' else 1} WHERE id = {row}.n"
                if kind == "counter" else f"INSERT INTO {written.sql} (n, stamp) VALUES ({row}.n, LENGTH('{event}'))")
        server.execute(f"CREATE TRIGGER {quoted(schema, event)} AFTER {event} ON {watched.sql} FOR EACH ROW {body}")
    return [written]


def create(seed, is_plain):
    dice = random.Random(seed)
    schema = f"accident{seed}{dice.choice(ODD + [''] * 12)}"
    server.execute(f"CREATE DATABASE {quoted(schema)} CHARACTER SET utf8mb4")
    kind = dice.choice(sorted(KEYS))
    ids, number, code = (kind, KEYS[kind]), ("INT", NUMBERS), (WORD, CODES)
    parent = Table(dice, schema, "parent", {"id": ids, "code": code}, ("id",), "code")
    child = Table(dice, schema, "child", {"id": number, "parent": ids, "position": number}, ("id",), "position",
                  [("parent", parent, "id")])
    tables = [parent, child, Table(dice, schema, "line", {"child": number, "id": number}, ("child", "id"), None,
                                   [("child", child, "id")])]
    tables.append(dice.choice([
        lambda: Table(dice, schema, "tag", {"id": number, "code": code}, ("id",), None, [("code", parent, "code")]),
        lambda: Table(dice, schema, "tree", {"id": number, "up": ("INT", NUMBERS + ["NULL"] * 3)}, ("id",), None,
                      [("up", None, "id")]),
        lambda: Table(dice, schema, "plain", {"id": number}, ("id",), engine="MyISAM"),
        lambda: Table(dice, schema, "keyless", {})][:3 if is_plain else 4])())
    for table in tables:
        server.execute("BEGIN")
        for _ in range(20 if table.key else 5):
            statement = table.insert(dice)
            for _ in range(1 if table.key else dice.choice([1, 1, 3])):
                attempt(statement)
        server.execute("COMMIT")
    if not is_plain and dice.random() < 0.8:
        tables += add_triggers(dice, schema, dice.choice([parent, child]))
    return dice, tables


def snapshot(tables):
    server.execute("SET time_zone = '+00:00', character_set_results = binary")
    rows = {table.sql: table.read() for table in tables}
    server.execute("SET time_zone = DEFAULT, character_set_results = utf8mb4")
    return rows


def last_gtid():
    server.execute("SELECT @@gtid_binlog_pos" if IS_MARIADB
                   else "SELECT CONCAT(@@server_uuid, ':', SUBSTRING_INDEX(SUBSTRING_INDEX(SUBSTRING_INDEX("
                   "@@GLOBAL.gtid_executed, CONCAT(@@server_uuid, ':'), -1), ',', 1), '-', -1))")
    return server.fetchone()[0].decode()


def logged(action, *arguments):
    """Returns the GTIDs of the action."""
    first = last_gtid()
    action(*arguments)
    separator = "-" if IS_MARIADB else ":"
    (origin, start), (_, end) = (one.rsplit(separator, 1) for one in (first, last_gtid()))
    return [f"{origin}{separator}{number}" for number in range(int(start) + 1, int(end) + 1)]


def damage(dice, own):
    # The other statements may all fail, and the model counts on a transaction between those of other clients.
    server.execute("INSERT INTO app.item (text) VALUES ('wrong')")
    server.execute("BEGIN")
    for table in [own[0]] + dice.choices(own[:4], k=dice.randint(1, 3)):
        if table.engine == "InnoDB":
            attempt(table.write(dice, dice.randint(2, 7)))
    server.execute("COMMIT")
    if own[3].engine != "InnoDB" or not own[3].key:
        attempt(own[3].write(dice, 5))
    if dice.random() < 0.1:
        server.execute(f"TRUNCATE {own[2].sql}")


def use(dice, own, inserts):
    """What other clients do."""
    for table in own[:4]:
        statements = [table.insert(dice) for _ in range(dice.randint(0, inserts))]
        for statement in statements + [table.write(dice, 1), table.visit(dice)]:
            if dice.random() < (0.7 if table.key else 0.3):
                attempt(statement)


def cause(first, last, is_plain=False):
    sites = [create(seed, is_plain) for seed in range(int(first), int(last) + 1)]
    states = {"tables": [table for _, own in sites for table in own], "before": {}, "after": {}, "contested": set()}
    gtids = []
    for dice, own in sites:
        server.execute(f"SET binlog_format = {dice.choice(['ROW', 'MIXED'])}")
        before = snapshot(own)
        gtids += logged(damage, dice, own)
        for _ in range(dice.choice([0, 0, 1, 1, 2])):
            was = snapshot(own)
            use(dice, own, 2)
            before, contested = without_accident(own, before, was, snapshot(own), states["contested"])
            states["contested"] |= contested
            gtids += logged(damage, dice, own)
        states["before"].update(before)
        states["after"].update(snapshot(own))
    print(",".join(gtids))
    for dice, own in sites:
        use(dice, own, 8)
        altered = dice.choice(own[:3])
        if dice.random() < 0.2 and not altered.has_trigger:
            server.execute(f"ALTER TABLE {altered.sql} ADD later INT")
            altered.is_altered = True
        # Someone has put a value back by hand.
        for key, row in list(states["before"][own[0].sql].items())[:dice.randint(0, 1)]:
            attempt(f"UPDATE {own[0].sql} SET n = {int(row['n'])} WHERE id = '{key[0].decode()}'")
    return dict(states, now=snapshot(states["tables"]))


def updatable(model):
    """The rows that the script would update, in tables without triggers, each with the condition that finds it."""
    rows = [(table, key) for table, key in model.restored if table.key and not table.has_trigger
            and not table.name.startswith("audit") and all(model.sides((table, key)))]
    return [(table, key, " AND ".join(f"{column} = '{value.decode()}'" for column, value in zip(table.key, key)))
            for table, key in sorted(rows, key=lambda one: (one[0].sql, one[1]))]


def visit_beside(model, command, expected):
    rows = [(table, model.now[table.sql][key], where) for table, key, where in updatable(model)
            if model.before[table.sql][key]["visits"] == model.after[table.sql][key]["visits"]]
    visits = 0
    with subprocess.Popen(command) as process:
        while rows and process.poll() is None:
            table, row, where = rows[visits % len(rows)]
            untouched = ", touched = touched" * ("touched" in row)
            try:
                server.execute(f"UPDATE {table.sql} SET visits = visits + 1{untouched} WHERE {where}")
            except pymysql.OperationalError as error:
                if error.args[0] != DEADLOCK:
                    raise
                continue
            row["visits"] = b"%d" % (int(row["visits"]) + server.rowcount)
            visits += 1
    print(f"{visits} visits in {len(rows)} rows")
    if process.returncode != expected:
        sys.exit(f"the command has ended with {process.returncode}")


def compare(what, expected, seen):
    wrong = [(name, key, rows.get(key), seen[name].get(key)) for name, rows in expected.items()
             for key in {*rows, *seen[name]} if rows.get(key) != seen[name].get(key)]
    for name, key, right, found in wrong[:5]:
        print(f"{what}: {name} {key!r:.80}\n  expected {right!r:.600}\n  seen     {found!r:.600}")
    if wrong:
        sys.exit(f"{len(wrong)} rows are wrong")


def check_list(model, schema):
    def summary(table, is_partly, *rows):
        # The script changes a partly restored row after it has listed it.
        rows = rows if table.key and not is_partly else rows[:2]
        return table.sql, tuple(row and tuple(str(row[column]) for column in (*table.key, "n")) for row in rows)

    def decoded(row):
        return row and {column: row[column] and row[column].decode("utf-8", "replace") for column in row}

    expected = collections.Counter(summary(one[0], one in model.partly, *map(decoded, model.sides(one)))
                                   for one in model.left)
    by_name = {table.sql: table for table in model.tables}
    server.execute(f"SELECT table_schema, table_name, reason, row_before, row_after, row_now FROM {schema}.left_rows")
    rows = server.fetchall()
    seen = collections.Counter(summary(by_name[quoted(row[0].decode(), row[1].decode())], row[2] == b"partly restored",
                                       *(text and json.loads(text) for text in row[3:])) for row in rows)
    if seen != expected:
        sys.exit(f"not listed: {list(expected - seen)[:5]}\nlisted in vain: {list(seen - expected)[:5]}")
    print(f"{len(model.changed)} changed rows, {len(model.restored)} restored, left:",
          dict(collections.Counter(row[2].decode() for row in rows)))


def main(mode, *arguments):
    if mode == "cause":
        states = cause(*arguments)
    else:
        with open("accidents.pickle", "rb") as file:
            states = pickle.load(file)
    foreseen = states.pop("foreseen", None)
    model = Model(**states)
    if mode == "listed":
        foreseen = len(model.partly)
    if mode == "disturb":
        for table, _, where in updatable(model)[:1]:
            server.execute(f"UPDATE {table.sql} SET n = 77 WHERE {where}")
        states["now"] = snapshot(model.tables)
    elif mode == "beside":
        visit_beside(model, arguments, int(len(model.partly) > foreseen))
    elif mode in ("listed", "restored"):
        compare(mode, model.final if mode == "restored" else model.now, snapshot(model.tables))
        check_list(model, *arguments)
    elif mode == "reviewed":
        plain = [table for table in model.tables if table.engine != "InnoDB"]
        compare(mode, {table.sql: model.reviewed(table) for table in plain}, snapshot(plain))
    with open("accidents.pickle", "wb") as file:
        pickle.dump(dict(states, foreseen=foreseen), file)


main(*sys.argv[1:])
