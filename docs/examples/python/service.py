"""A service that accepts access tokens from Signet. Its argument is the port to listen on."""

import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import jwt

ISSUER = os.environ["SIGNET_ADDR"] + "/issuers/acme"
KEYS = jwt.PyJWKClient(ISSUER + "/jwks.json")


def verify(token: str) -> dict[str, Any]:
    """Return the claims of a valid access token, or raise jwt.PyJWTError."""
    claims = jwt.decode(
        token,
        KEYS.get_signing_key_from_jwt(token).key,
        algorithms=["ES256"],
        issuer=ISSUER,
        audience="api://orders",
        leeway=30,
        options={"require": ["exp", "sub"]},
    )
    if jwt.get_unverified_header(token).get("typ") != "at+jwt":  # decode has verified the header
        raise jwt.InvalidTokenError("not an access token")
    if "cnf" in claims:
        raise jwt.InvalidTokenError("the token is bound to a key, and this service doesn't check proofs")
    return claims


class Orders(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        try:
            claims = verify(self.headers.get("Authorization", "").removeprefix("Bearer "))
        except jwt.PyJWTError as error:
            self.log_error("rejected a token: %r", error)
            self.respond(401, "invalid_token")
            return
        if "orders:read" in claims.get("scope", "").split():
            self.respond(200, f"the orders of {claims['sub']}")
        else:
            self.respond(403, "insufficient_scope")

    def respond(self, status: int, text: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        if status != 200:
            self.send_header("WWW-Authenticate", f'Bearer error="{text}"')
        self.end_headers()
        self.wfile.write(f"{text}\n".encode())


if __name__ == "__main__":
    ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Orders).serve_forever()
