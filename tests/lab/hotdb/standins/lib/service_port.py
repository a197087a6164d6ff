"""The service port of a compute node. Its sessions work on the first data source, which is a real server."""

from __future__ import annotations

import asyncio
import itertools
import logging
import time
from dataclasses import dataclass

from config_db import DataSource


@dataclass
class Session:
    """A client's connection and the one behind it."""

    id: int
    client: asyncio.StreamWriter
    # The client has sent something, and the answer has not begun.
    running: bool = False
    transaction_began: float | None = None

    def note_request(self, packet: bytes) -> None:
        statement = packet[5:].strip().upper()
        if statement in (b"BEGIN", b"START TRANSACTION"):
            self.transaction_began = time.time()
        elif statement in (b"COMMIT", b"ROLLBACK"):
            self.transaction_began = None


class ServicePort:
    """Can be opened and closed many times. Closing it ends all sessions."""

    def __init__(self, port: int, source: DataSource) -> None:
        self._port = port
        self._source = source
        self._server: asyncio.Server | None = None
        self._ids = itertools.count(1)
        self.sessions: dict[int, Session] = {}

    @property
    def is_open(self) -> bool:
        return self._server is not None

    async def open(self) -> None:
        if self._server is None:
            self._server = await asyncio.start_server(self._serve, "0.0.0.0", self._port)
            logging.info("service port %d is open", self._port)

    def close(self) -> None:
        if self._server is None:
            return
        self._server.close()
        self._server = None
        for session in self.sessions.values():
            session.client.transport.abort()
        logging.info("service port %d is closed", self._port)

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        session = Session(next(self._ids), writer)
        self.sessions[session.id] = session
        try:
            from_source, to_source = await asyncio.open_connection(self._source.host, self._source.port)
            request = asyncio.ensure_future(self._carry(session, True, reader, to_source))
            await self._carry(session, False, from_source, writer)
            request.cancel()
            to_source.close()
        except OSError as error:
            logging.warning("data source %s:%d: %s", self._source.host, self._source.port, error)
        finally:
            del self.sessions[session.id]
            writer.close()

    async def _carry(
        self, session: Session, asks: bool, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        """Copies bytes in one direction, until that side closes."""
        try:
            while data := await reader.read(65536):
                session.running = asks
                if asks:
                    session.note_request(data)
                writer.write(data)
                await writer.drain()
        except ConnectionError:
            pass
        finally:
            writer.close()
