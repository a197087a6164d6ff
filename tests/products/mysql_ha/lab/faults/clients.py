"""The application: clients with a stale address on every server, and a pool of sessions that follows the hook move_clients."""
import contextlib
import random
import socket
import threading
import time

import pymysql
from fault_test import Ledger, Violation, Write, Writer
from topology import ADDRESSES

#: Not opshost's address, so a server that opshost cannot reach still has clients.
ADDRESS = "10.93.0.2"
READ_ONLY, UNKNOWN_XID = 1290, 1397
ERRORS = (pymysql.MySQLError, OSError)


class Client:
    """Stays with one server, as an application with a stale address does."""
    user, pause = "app", 0.04

    def __init__(self, application, server=None, patience=3):
        self.application, self.server, self.patience = application, server, patience
        self.socket, self.connection, self.has_seen, self.closed = None, None, None, threading.Event()

    def connect(self):
        self.socket = socket.create_connection((ADDRESSES[self.server], 3306), timeout=1, source_address=(ADDRESS, 0))
        if self.closed.is_set():
            raise OSError("closed")
        connection = pymysql.connect(user=self.user, password="lab-app", database="app", autocommit=True, defer_connect=True,
                                     read_timeout=self.patience)
        connection.connect(self.socket)
        self.connection = connection

    def rows(self, statement):
        with self.connection.cursor() as cursor:
            cursor.execute(statement)
            return cursor.fetchall()

    def is_writable(self):
        return self.rows("SELECT @@read_only + 0")[0][0] == 0

    def insert(self, number, table="writes"):
        self.connection.query(f"INSERT INTO {table} VALUES ({number}, '{self.server}')")

    def commit(self, number):
        self.insert(number)

    def keeps_connection(self, error):
        return error.args[:1] == (READ_ONLY,)

    def write(self, number):
        self.closed.wait(0.3 * self.application.is_slow)
        try:
            if not self.connection:
                self.connect()
            earlier = self.application.last_write_elsewhere(self.server)
            self.commit(number)
        except ERRORS as error:
            if not self.keeps_connection(error):
                self.disconnect()
                self.connection = None
            self.closed.wait(0.08 if self.connection else 0.2)
            raise
        if earlier and earlier != self.has_seen:
            # The write counts as acknowledged, whatever happens to this query.
            with contextlib.suppress(*ERRORS):
                if not self.rows(f"SELECT 1 FROM writes WHERE id = {earlier.number}"):
                    self.application.forks.append((number, earlier))
                self.has_seen = earlier
        return self.server

    def disconnect(self):
        with contextlib.suppress(OSError, AttributeError):
            self.socket.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.closed.set()
        self.disconnect()


class Pooled(Client):
    """Keeps its connection until an error. Then it connects to the server that move_clients has named last."""
    pause = 0.1

    def connect(self):
        self.server = self.application.destination()
        super().connect()

    def keeps_connection(self, error):
        return False

    def write(self, number):
        self.application.kinds[number] = type(self).__name__
        return super().write(number)


class Transaction(Pooled):
    """One in five stays open for longer than a switchover takes."""

    def commit(self, number):
        self.connection.query("BEGIN")
        self.insert(number)
        self.connection.query("UPDATE stock SET amount = amount + 1 WHERE id = 0")
        self.closed.wait(random.choice([0, 0, 0.05, 0.2, 2]))
        self.connection.query("COMMIT")


class Xa(Pooled):
    """A transaction manager. It resolves the transactions that are in doubt on a server that is writable."""

    def __init__(self, application):
        super().__init__(application)
        self.prepared = set()

    def resolve(self):
        for number in (int(row[3]) for row in self.rows("XA RECOVER")):
            began = time.monotonic()
            try:
                self.connection.query(f"XA {'COMMIT' if number in self.prepared else 'ROLLBACK'} '{number}'")
            except pymysql.MySQLError as error:
                # It still belongs to the former session.
                if error.args[0] != UNKNOWN_XID:
                    raise
            else:
                if number in self.prepared:
                    self.application.ledger.add(Write(number, self.server, began, time.monotonic()))

    def commit(self, number):
        if not self.is_writable():
            raise OSError("read-only")
        self.resolve()
        self.connection.query(f"XA START '{number}'")
        self.insert(number)
        self.connection.query(f"XA END '{number}'")
        self.connection.query(f"XA PREPARE '{number}'")
        self.prepared.add(number)
        self.closed.wait(random.choice([0, 0.1, 0.3, 1]))
        self.connection.query(f"XA COMMIT '{number}'")


class Trigger(Pooled):
    def commit(self, number):
        self.insert(number, "orders")


class TemporaryTable(Pooled):
    """Unless the binary log has the format ROW, the end of its session is a transaction."""

    def connect(self):
        super().connect()
        self.connection.query("CREATE TEMPORARY TABLE basket (id BIGINT)")


class Privileged(Pooled):
    """MariaDB lets it write to a read-only server. Only a switchover promises to prevent that, so at other times it
    connects as through a proxy that checks read_only."""

    def connect(self):
        super().connect()
        if not self.application.is_switching and not self.is_writable():
            raise OSError("read-only")


class Routine(Privileged):
    def commit(self, number):
        self.connection.query(f"CALL add_write({number}, '{self.server}')")


class GrantAll(Privileged):
    user, pause = "legacy", 0.3


class Cancelling(Pooled):
    """Sends KILL QUERY after half a second, as a driver with a query timeout does."""

    def cancel(self, number, server, session):
        self.application.cancelled.add(number)
        other = Client(self.application, server, patience=1)
        with contextlib.suppress(*ERRORS), contextlib.closing(other):
            other.connect()
            other.connection.query(f"KILL QUERY {session}")

    def commit(self, number):
        timer = threading.Timer(0.5, self.cancel, (number, self.server, self.connection.thread_id()))
        timer.start()
        try:
            self.insert(number)
        finally:
            timer.cancel()


POOL = {kind.__name__: kind for kind in (Transaction, Xa, Trigger, TemporaryTable, Routine, GrantAll, Cancelling)}


class Application(contextlib.ExitStack):
    """Each server has two stale clients. One waits for ever, so it sees an acknowledgement that comes after a thaw."""

    def __init__(self, pool, destination_file):
        super().__init__()
        self.pool, self.destination_file, self.ledger = pool, destination_file, Ledger()
        #: (number, write): the server that acknowledged this number lacked a write that another one had acknowledged.
        self.forks = []
        #: The class of the client for each number of the pool, and the numbers that got a KILL QUERY.
        self.kinds, self.cancelled = {}, set()
        #: Saves processor time during the long procedures that change no roles.
        self.is_slow = False
        self.is_switching = False

    def __enter__(self):
        stale = [Client(self, server, patience) for server in ADDRESSES for patience in (None, 1)]
        clients = stale + [POOL[name](self) for name in self.pool]
        for client in clients:
            self.enter_context(Writer(self.ledger, client.write, errors=ERRORS, pause=client.pause))
        for client in clients:
            self.callback(client.close)
        return self

    def upload(self, server):
        """Writes more than a block of the disk, and does not wait long for the result."""
        client = Client(self, server, patience=0.3)
        with contextlib.suppress(*ERRORS), contextlib.closing(client):
            client.connect()
            client.connection.query(f"REPLACE INTO documents VALUES (1, '{random.randbytes(3000).hex()}')")

    def destination(self):
        return self.destination_file.read_text().split()[-1]

    def last_write_elsewhere(self, server):
        return next((write for write in reversed(self.ledger.acknowledged) if write.server != server), None)

    def last_primary(self):
        return max((write for write in self.ledger.acknowledged if write.number not in self.kinds),
                   key=lambda write: write.began).server

    def is_served(self, seconds):
        """Whether an ordinary write succeeds in this time."""
        deadline = time.monotonic() + seconds
        with contextlib.suppress(Violation):
            while time.monotonic() < deadline:
                if self.ledger.await_write(deadline - time.monotonic()).number not in self.kinds:
                    return True
        return False
