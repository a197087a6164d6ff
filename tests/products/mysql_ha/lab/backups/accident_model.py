"""What a take-back must do, by the rules of the manual. It knows no SQL, and sees only whole snapshots of the tables.

A snapshot has the rows by the name of their table, and then by their key. In a table without a key, that is the row's
values and a number among the equal rows.
"""
import collections
import datetime

SET_BY_SERVER = ("touched", "twice", "day")


def folded(row, column):
    return row[column].lower() if row and row[column] is not None else None


def contested_columns(old, new, later):
    return [column for column in old
            if column not in SET_BY_SERVER and len({old[column], new[column], later[column]}) == 3]


def differing_keys(table, one, other):
    keys = {key for key in {*one, *other} if one.get(key) != other.get(key)}
    values = {key[0] for key in keys}
    return keys if table.key else {key for key in {*one, *other} if key[0] in values}


def without_accident(tables, before, was, became, earlier):
    """Adds the writes of other clients to `before`. Also returns the rows in which they meet the accident's."""
    result, contested = {}, set()
    for table in tables:
        rows, old, new = dict(before[table.sql]), was[table.sql], became[table.sql]
        keys = differing_keys(table, old, new)
        if not table.key and ((table, None) in earlier or
                              {key[0] for key in keys} & {key[0] for key in differing_keys(table, rows, old)}):
            contested.add((table, None))
            keys = set()
        for key in keys - {key for owner, key in earlier if owner is table}:
            mine = rows.get(key)
            if mine == old.get(key):
                rows[key] = new.get(key)
            elif mine and key in old and key in new and not contested_columns(mine, old[key], new[key]):
                rows[key] = {column: mine[column] if old[key][column] == value else value
                             for column, value in new[key].items()}
            else:
                contested.add((table, key))
        result[table.sql] = {key: row for key, row in rows.items() if row}
    return result, contested


def with_generated(row):
    if not row or "touched" not in row:
        return row
    local = datetime.datetime.fromisoformat(row["touched"].decode()) + datetime.timedelta(hours=8)
    return dict(row, twice=row["n"] and b"%d" % (int(row["n"]) * 2), day=str(local.date()).encode())


class Model:
    """`restored`, `partly` and `left` are sets of (table, key), and `final` has the rows after the script."""

    def __init__(self, tables, before, after, now, contested):
        self.tables, self.before, self.after, self.now, self.contested = tables, before, after, now, contested
        self.changed = {(table, key) for table in tables
                        for key in differing_keys(table, before[table.sql], after[table.sql])}
        verdicts = {one: self.verdict(one) for one in self.changed}
        self.as_before = {one for one in self.changed if verdicts[one] == "as before"}
        self.restored = {one for one in self.changed if verdicts[one] == "restore" and one[0].engine == "InnoDB"}
        twins = self.twins()
        while True:
            self.final = {name: dict(rows) for name, rows in now.items()}
            for table, key in self.restored:
                self.final[table.sql][key] = self.target((table, key))
            self.final = {name: {key: row for key, row in rows.items() if row} for name, rows in self.final.items()}
            harmful = {one for one in self.restored if self.harms(*one)}
            harmful |= {one for group in twins if self.is_broken(group) for one in group & self.restored}
            if not harmful:
                break
            self.restored -= harmful
        self.partly = {one for one in self.restored if self.held(one)}
        self.left = self.changed - self.as_before - self.restored | self.partly

    @staticmethod
    def row(state, one):
        return state[one[0].sql].get(one[1])

    def sides(self, one):
        return [self.row(state, one) for state in (self.before, self.after, self.now)]

    def held(self, one):
        sides = self.sides(one)
        return contested_columns(*sides) if all(sides) else []

    def verdict(self, one):
        table, key = one
        old, new, live = self.sides(one)
        if not table.key:
            used = {other[0] for other in differing_keys(table, self.after[table.sql], self.now[table.sql])}
            return "leave" if key[0] in used or (table, None) in self.contested else "restore"
        if live == old:
            return "as before"
        if one in self.contested or live != new and not (old and new and live):
            return "leave"
        if self.held(one) and all(self.target(one)[column] == live[column]
                                  for column in live if column not in SET_BY_SERVER):
            return "leave"
        if live != new and with_generated(live) == self.target(one):
            return "as before"
        return "leave" if table.is_altered and self.is_exchanged(one) else "restore"

    def target(self, one):
        old, new, live = self.sides(one)
        if not (old and new):
            return with_generated(old)
        return with_generated({column: old[column] if value == new[column] else value
                               for column, value in live.items()})

    def is_exchanged(self, one):
        """An UPDATE cannot exchange unique values, so such a row is deleted and inserted."""
        table, key = one
        old, new, _ = self.sides(one)
        value = old and table.unique and folded(new, table.unique)
        return value and value != folded(old, table.unique) and any(
            (table, other) in self.changed and other in self.after[table.sql]
            for other in self.having(self.before, table, table.unique, value))

    def twins(self):
        """The groups of removed and added rows that may be the same rows with other keys."""
        groups = collections.defaultdict(set)
        for table in self.tables:
            own = [one for one in self.changed if one[0] is table]
            if not table.key:
                groups[table] = set(own)
                continue
            removed = {one: self.row(self.before, one) for one in own if not self.row(self.after, one)}
            added = {one: self.row(self.after, one) for one in own if not self.row(self.before, one)}
            moved = [column for column in table.key if sorted(row[column] for row in removed.values())
                     != sorted(row[column] for row in added.values())]
            for one, row in {**removed, **added}.items() if removed and added else ():
                groups[table, tuple(row[column] for column in row if column not in (*moved, *SET_BY_SERVER))].add(one)
        return [group for key, group in groups.items() if key in self.tables
                or len({bool(self.row(self.before, one)) for one in group}) == 2]

    def is_broken(self, group):
        balance = sum(1 if self.row(self.before, one) else -1 for one in group & self.as_before)
        return balance != 0 or bool(group - self.as_before - self.restored)

    def having(self, state, table, column, value):
        return [key for key, row in state[table.sql].items() if folded(row, column) == value]

    def losers(self, table, column, value):
        """The rows from which the accident has taken a value."""
        return [key for key in self.having(self.before, table, column, value)
                if folded(self.after[table.sql].get(key), column) != value]

    def harms(self, table, key):
        old, new, _ = self.sides((table, key))
        old = old and {**old, **{column: new[column] for column in self.held((table, key))}}
        value = table.unique and folded(old, table.unique)
        if value and value != folded(new, table.unique):
            claims = self.having(self.final, table, table.unique, value) + self.losers(table, table.unique, value)
            if set(claims) != {key}:
                return True
        for column, parent, referenced in table.links:
            value = folded(old, column)
            if value not in (None, folded(new, column)) and not self.has_its_parent(parent or table, referenced, value):
                return True
        for child in self.tables:
            for column, parent, referenced in child.links:
                value = folded(new, referenced) if (parent or child) is table else None
                if value and value != folded(old, referenced):
                    final, now = (set(self.having(state, child, column, value)) for state in (self.final, self.now))
                    if final & now:
                        return True
        return False

    def has_its_parent(self, parent, column, value):
        present, own = self.having(self.final, parent, column, value), self.losers(parent, column, value)
        if not own:
            return bool(present)
        return any(key in self.after[parent.sql] or (parent, key) in self.restored | self.as_before
                   for key in own if key in present)

    def reviewed(self, table):
        """The rows of a table without transactions after review.sql, which restores only whole rows."""
        rows = dict(self.now[table.sql])
        for one in self.changed:
            old, new, live = self.sides(one)
            if one[0] is table and live == new and one not in self.contested:
                rows[one[1]] = with_generated(old)
        return {key: row for key, row in rows.items() if row}
