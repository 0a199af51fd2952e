"""A token service that keeps its key in Signet. It gives a token to anyone who asks. Its argument is the port."""

import json
import logging
import os
import sys
from datetime import datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from key_set import KeySet
from session import Session

signet = Session(os.environ["SIGNET_ADDR"], Path("role-id").read_text().strip(), Path("secret-id").read_text().strip())
keys = KeySet(signet, "tokens", "RS256")


def issue(subject: str) -> str:
    claims = {"sub": subject, "exp": datetime.now(timezone.utc) + timedelta(minutes=15)}
    return keys.encode(claims)  # was: jwt.encode(claims, private_key, algorithm="RS256")


class Tokens(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        try:
            if self.path == "/jwks.json":
                self.respond("application/json", json.dumps(keys.jwks()))
            elif self.path == "/token":
                self.respond("application/jwt", issue("user:1"))
            else:
                self.send_error(404)
        except Exception:
            logging.exception("the request failed")
            self.send_error(503)

    def respond(self, content_type: str, body: str) -> None:
        self.send_response(200)
        self.send_header("Content-Type", content_type)
        self.end_headers()
        self.wfile.write(body.encode())


if __name__ == "__main__":
    ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Tokens).serve_forever()
