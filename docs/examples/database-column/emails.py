#!/usr/bin/env python3
"""Encrypts, searches, and rewraps a PostgreSQL column, as docs/keys/encrypt-database-column.md describes.

It connects with SIGNET_ADDR, SIGNET_TOKEN, SIGNET_CACERT, and the usual PG environment variables.
"""

import base64
import os
import sys
import time
from collections import deque
from collections.abc import Iterator
from typing import Any

import hvac
import psycopg2
from hvac.exceptions import BadGateway, InvalidPath, RateLimitExceeded, VaultDown, VaultError
from psycopg2.extras import execute_batch

USAGE = "usage: emails TENANT encrypt | decrypt | rewrap | find EMAIL | set ID EMAIL"
INDEX_VERSION = 1  # The version of the index key that computed the stored HMACs.

Rows = dict[int, str]  # A row's ID -> its plaintext, ciphertext, or HMAC.


class JobError(Exception):
    """A failure whose message contains no plaintext."""


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def bound(field: str, rows: Rows) -> dict[int, dict[str, str]]:
    """Bind each value to its column and row, so that its ciphertext doesn't decrypt anywhere else."""
    return {row: {field: data, "associated_data": encode(f"customers.email:{row}")} for row, data in rows.items()}


class Signet:
    def __init__(self) -> None:
        verify = os.environ.get("SIGNET_CACERT") or True
        self.nodes = deque(
            hvac.Client(url=address.strip(), token=os.environ["SIGNET_TOKEN"], verify=verify, timeout=10)
            for address in os.environ["SIGNET_ADDR"].split(",")
        )

    def request(self, method: str, path: str, body: object = None) -> Any:
        """Try the nodes in turn for 30 seconds. All of this program's requests are safe to retry."""
        deadline = time.monotonic() + 30
        while True:
            try:
                return self.nodes[0].adapter.request(method, f"/v1/transit/{path}", json=body)
            except InvalidPath:
                raise JobError(f"transit/{path} doesn't exist; check the tenant's name") from None
            except (OSError, VaultDown, BadGateway, RateLimitExceeded) as error:
                if time.monotonic() > deadline:
                    raise JobError(f"no node is available; check SIGNET_ADDR and SIGNET_CACERT: {error}") from None

            self.nodes.rotate(-1)
            time.sleep(0.5)

    def batch(self, path: str, items: dict[int, dict[str, str]], field: str, **options: int) -> Rows:
        """Return one field of every item's result, or raise an error if any item failed."""
        response = self.request("post", path, {"batch_input": list(items.values()), **options})
        results = dict(zip(items, response["data"]["batch_results"], strict=True))

        for row, result in results.items():
            if result.get("error"):
                raise JobError(f"row {row}: {result['error']}")
        for warning in response["warnings"] or []:
            if warning.startswith("Endpoint ignored"):
                raise JobError(warning)

        return {row: result[field] for row, result in results.items()}


class Tenant:
    def __init__(self, name: str) -> None:
        self.name = name
        self.signet = Signet()
        self.db = psycopg2.connect("")
        self.db.autocommit = True
        self.cursor = self.db.cursor()

    def pages(self, column: str, skip: str = "") -> Iterator[Rows]:
        """Read a column 1,000 rows at a time. Omit NULLs and, if skip is given, the values that begin with it."""
        query = f"""SELECT id, {column} FROM customers
            WHERE tenant = %s AND id > %s AND {column} IS NOT NULL ORDER BY id LIMIT 1000"""

        last = -(2**63)
        total = 0
        while True:
            self.cursor.execute(query, (self.name, last))
            page = self.cursor.fetchall()
            if not page:
                break

            last = page[-1][0]
            rows = {row: data for row, data in page if not skip or not data.startswith(skip)}
            if rows:
                yield rows
            total += len(rows)

        print(f"{self.name}: processed {total} rows", file=sys.stderr)

    def update(self, statement: str, parameters: list[tuple[object, ...]]) -> None:
        """Send a page's updates together, which makes them one transaction."""
        execute_batch(self.cursor, statement, parameters, page_size=len(parameters))

    def ciphertexts(self, emails: Rows) -> Rows:
        items = bound("plaintext", {row: encode(email) for row, email in emails.items()})
        return self.signet.batch(f"encrypt/email-{self.name}", items, "ciphertext")

    def index(self, emails: Rows) -> Rows:
        """Return the HMACs by which the addresses are looked up."""
        items = {row: {"input": encode(f"{self.name}:{email}")} for row, email in emails.items()}
        return self.signet.batch(f"hmac/index-{self.name}", items, "hmac", key_version=INDEX_VERSION)

    def encrypt(self) -> None:
        """Replace each plaintext with its ciphertext and its HMAC."""
        for emails in self.pages("email"):
            ciphertexts = self.ciphertexts(emails)
            hmacs = self.index(emails)
            self.update(
                "UPDATE customers SET email = NULL, email_encrypted = %s, email_hmac = %s WHERE id = %s AND email = %s",
                [(ciphertexts[row], hmacs[row], row, emails[row]) for row in emails],
            )

    def decrypt(self) -> None:
        """Print each row's ID and plaintext."""
        path = f"decrypt/email-{self.name}"
        for stored in self.pages("email_encrypted"):
            # With the status 200, hvac returns the results instead of putting them into an exception.
            emails = self.signet.batch(
                path, bound("ciphertext", stored), "plaintext", partial_failure_response_code=200
            )
            for row, email in emails.items():
                print(row, base64.b64decode(email).decode())

    def rewrap(self) -> None:
        """Move each ciphertext to the key's latest version, unless its row has changed since it was read."""
        latest = self.signet.request("get", f"keys/email-{self.name}")["data"]["latest_version"]
        for old in self.pages("email_encrypted", skip=f"vault:v{latest}:"):
            new = self.signet.batch(f"rewrap/email-{self.name}", bound("ciphertext", old), "ciphertext")
            self.update(
                "UPDATE customers SET email_encrypted = %s WHERE id = %s AND email_encrypted = %s",
                [(new[row], row, old[row]) for row in old],
            )

    def set(self, row: int, email: str) -> None:
        """Change one row's address, as your application would."""
        self.cursor.execute(
            "UPDATE customers SET email = NULL, email_encrypted = %s, email_hmac = %s WHERE tenant = %s AND id = %s",
            (self.ciphertexts({row: email})[row], self.index({row: email})[row], self.name, row),
        )
        if self.cursor.rowcount == 0:
            raise JobError(f"{self.name} has no row {row}")

    def find(self, email: str) -> None:
        """Print the rows that have an address, without decrypting anything."""
        query = "SELECT id FROM customers WHERE tenant = %s AND email_hmac = %s ORDER BY id"
        self.cursor.execute(query, (self.name, self.index({0: email})[0]))
        for (row,) in self.cursor:
            print("found row", row)


def main() -> None:
    match sys.argv[1:]:
        case [name, "encrypt"]:
            Tenant(name).encrypt()
        case [name, "decrypt"]:
            Tenant(name).decrypt()
        case [name, "rewrap"]:
            Tenant(name).rewrap()
        case [name, "find", email]:
            Tenant(name).find(email)
        case [name, "set", row, email]:
            Tenant(name).set(int(row), email)
        case _:
            sys.exit(USAGE)


if __name__ == "__main__":
    try:
        main()
    except (JobError, VaultError) as error:
        sys.exit(str(error))
