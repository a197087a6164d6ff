"""The application: clients that try to write to every server all the time, and the checks of what was acknowledged."""
import contextlib
import socket
import time

import pymysql
from fault_test import Ledger, Violation, Writer
from topology import ADDRESSES

#: Not opshost's address, so a server that opshost cannot reach still has clients.
ADDRESS = "10.93.0.2"
READ_ONLY = 1290


class Client:
    """Stays with one server, as an application with a stale address does."""

    def __init__(self, application, server, patience):
        self.application, self.server, self.patience = application, server, patience
        self.socket, self.connection, self.has_seen, self.is_closed = None, None, None, False

    def connect(self):
        self.socket = socket.create_connection((ADDRESSES[self.server], 3306), timeout=1, source_address=(ADDRESS, 0))
        if self.is_closed:
            raise OSError("closed")
        connection = pymysql.connect(user="app", password="lab-app", database="app", autocommit=True, defer_connect=True,
                                     read_timeout=self.patience)
        connection.connect(self.socket)
        self.connection = connection

    def write(self, number):
        if self.application.is_slow:
            time.sleep(0.3)
        earlier = self.application.last_write_elsewhere(self.server)
        try:
            if not self.connection:
                self.connect()
            self.connection.query(f"INSERT INTO writes VALUES ({number}, '{self.server}')")
        except (pymysql.MySQLError, OSError) as error:
            if error.args[0] != READ_ONLY:
                self.connection = None
                time.sleep(0.2)
            time.sleep(0.02)
            raise
        if earlier and earlier != self.has_seen:
            # The write counts as acknowledged, whatever happens to this query.
            with contextlib.suppress(pymysql.MySQLError, OSError):
                if self.connection.query(f"SELECT 1 FROM writes WHERE id = {earlier.number}") == 0:
                    self.application.forks.append((self.server, number, earlier))
                self.has_seen = earlier
        return self.server

    def close(self):
        self.is_closed = True
        with contextlib.suppress(OSError, AttributeError):
            self.socket.shutdown(socket.SHUT_RDWR)


class Application(contextlib.ExitStack):
    """Each server has two clients. One waits for ever, so it sees an acknowledgement that comes after a thaw."""

    def __init__(self):
        super().__init__()
        self.ledger = Ledger()
        #: (server, number, write): the server acknowledged this number, and lacked a write that another one had acknowledged.
        self.forks = []
        #: Saves processor time during the long procedures that change no roles.
        self.is_slow = False

    def __enter__(self):
        for server in ADDRESSES:
            for patience in (None, 1):
                client = Client(self, server, patience)
                self.enter_context(Writer(self.ledger, client.write, errors=(pymysql.MySQLError, OSError), pause=0.025))
                self.callback(client.close)
        return self

    def last_write_elsewhere(self, server):
        return next((write for write in reversed(self.ledger.acknowledged) if write.server != server), None)

    def check_one_history(self, trial, given_up):
        """A server that acknowledges a write must have those that others have acknowledged before.

        `given_up` are servers whose last writes the operator has given up. Their successor may lack them, but they must not
        acknowledge any more once it has begun.
        """
        writes = {write.number: write for write in self.ledger.acknowledged}
        for server, number, earlier in self.forks:
            if earlier.server in given_up and server not in given_up or number not in writes:
                continue
            was_replaced = any(write.server == server and write.ended < earlier.began for write in writes.values())
            raise Violation(f"{'two servers acknowledged writes' if was_replaced else 'an acknowledged write was lost'}:"
                            f" {server} acknowledged {number} at {trial.clock(writes[number].ended)} without {earlier.number},"
                            f" which {earlier.server} had acknowledged at {trial.clock(earlier.ended)}")

    def check_nothing_lost(self, trial, present, given_up):
        missing = self.ledger.missing(present)
        lost = [write for write in missing if write.server not in given_up]
        trial.check(not lost, f"{len(lost)} acknowledged writes were lost without a warning: " + ", ".join(
            f"{write.number} by {write.server} at {trial.clock(write.ended)}" for write in lost[:3]))
        trial.count("acknowledged writes", len(self.ledger.acknowledged))
        trial.count("writes lost after --accept-loss", len(missing))
