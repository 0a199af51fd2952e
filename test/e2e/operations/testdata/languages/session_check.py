"""Checks that the session of docs/clients/python.md stays logged in. It runs after the commands of that page."""

import base64
import multiprocessing
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import TestCase

import hvac
from hvac.exceptions import Forbidden, InvalidRequest
from session import Session

check = TestCase()
address, role_id = os.environ["SIGNET_ADDR"], Path("role-id").read_text().strip()
session = Session(address, role_id, Path("secret-id").read_text().strip())
sent: list[str] = []


def signet(*args: str) -> None:
    subprocess.run(["signet", *args], check=True)


def own_token(client: hvac.Client) -> str:
    token = str(client.token)
    sent.append(token)
    client.auth.token.lookup_self()
    return token


first = session.call(own_token)
check.assertRaises(Forbidden, session.call, lambda c: c.secrets.transit.rotate_key("orders"))
check.assertEqual(session.call(own_token), first, "a denied request caused a login")

signet("token", "revoke", "--path", "auth/approle/login")
with ThreadPoolExecutor(4) as pool:
    tokens = set(pool.map(session.call, [own_token] * 4))
check.assertEqual(len(tokens), 1, "concurrent requests didn't share a login")
check.assertNotIn(first, tokens)


def decrypts_own_messages(worker: int) -> bool:
    for number in range(20):
        message = base64.b64encode(f"{worker}:{number}".encode()).decode()
        encrypted = session.call(lambda c, text=message: c.secrets.transit.encrypt_data("orders", text))["data"]
        decrypted = session.call(lambda c, data=encrypted: c.secrets.transit.decrypt_data("orders", data["ciphertext"]))
        if decrypted["data"]["plaintext"] != message:
            return False
    return True


# The session has an open connection when the workers fork, and its lock is held, as it is during a login.
with session._lock, multiprocessing.get_context("fork").Pool(4) as workers:
    results = workers.map_async(decrypts_own_messages, range(4)).get(timeout=180)
check.assertEqual(results, [True] * 4, "a worker got another worker's response")

signet("approle", "write", "shop", "--ttl", "3s")
signet("token", "revoke", "--path", "auth/approle/login")
expiring = session.call(own_token)
while hvac.Client(url=address, token=expiring).is_authenticated():
    time.sleep(0.2)
sent.clear()
session.call(own_token)
check.assertNotIn(expiring, sent, "the session sent an expired token")

check.assertRaises(InvalidRequest, Session(address, role_id, "wrong").call, own_token)
