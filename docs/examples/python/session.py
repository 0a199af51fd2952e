"""Logs in to Signet with AppRole, and stays logged in."""

import os
import threading
import time
from collections.abc import Callable
from typing import TypeVar

import hvac
from hvac.exceptions import Forbidden

T = TypeVar("T")


class Session:
    def __init__(self, address: str, role_id: str, secret_id: str) -> None:
        self._address = address
        self._credentials = {"role_id": role_id, "secret_id": secret_id}
        self._reset()
        if hasattr(os, "register_at_fork"):  # Windows can't fork.
            os.register_at_fork(after_in_child=self._reset)

    def _reset(self) -> None:
        """Start over. Processes that share a connection would read each other's responses."""
        self._client = hvac.Client(url=self._address, token="", timeout=10)
        self._lock = threading.Lock()
        self._next_login = 0.0

    def call(self, operation: Callable[[hvac.Client], T]) -> T:
        """Run an operation with a valid token."""
        token = self._log_in_if_needed()
        try:
            return operation(self._client)
        except Forbidden as error:
            if "invalid token" not in str(error):
                raise  # A policy denied the request, so a new token wouldn't help.
        self._log_in_if_needed(rejected=token)
        return operation(self._client)

    def _log_in_if_needed(self, rejected: str | None = None) -> str:
        with self._lock:
            now = time.time()
            if now >= self._next_login or self._client.token == rejected:
                auth = self._client.auth.approle.login(**self._credentials)["auth"]
                self._next_login = now + auth["lease_duration"] * 2 / 3
            return str(self._client.token)
