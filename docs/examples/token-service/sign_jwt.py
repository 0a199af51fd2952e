"""Signs JWTs with a key in Signet. To try it, run: gunicorn --preload --workers 4 sign_jwt:app"""

import json
import os
import ssl
import time
from functools import cache
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import Request, urlopen

TLS = ssl.create_default_context()  # Loading the CA certificates is too slow to repeat for each request.


def post(path: str, body: object, token: str = "") -> Any:
    url = f"{os.environ['SIGNET_ADDR'].rstrip('/')}/v1/{path}"
    request = Request(url, json.dumps(body).encode(), {"X-Vault-Token": token})
    try:
        with urlopen(request, timeout=10, context=TLS) as response:
            return json.load(response)
    except HTTPError as error:
        raise OSError(f"Signet responded with {error.code}: {error.read().decode()}") from None


@cache
def log_in() -> str:
    role_id = Path(os.environ["SIGNET_ROLE_ID_FILE"]).read_text("utf-8-sig").strip()
    secret_id = Path(os.environ["SIGNET_SECRET_ID_FILE"]).read_text("utf-8-sig").strip()
    return str(post("auth/approle/login", {"role_id": role_id, "secret_id": secret_id})["auth"]["client_token"])


def sign_jwt(claims: dict[str, Any], may_retry: bool = True) -> str:
    try:
        return str(post("transit/sign/tokens", {"alg": "RS256", "claims": claims}, log_in())["data"]["token"])
    except OSError as error:
        if not may_retry or '"invalid_token"' not in str(error):
            raise

    log_in.cache_clear()  # The Signet token has expired or was revoked.
    return sign_jwt(claims, may_retry=False)


def app(environ: dict[str, Any], start_response: Any) -> list[bytes]:
    """Stands in for your service. It gives a token to anyone who asks."""
    token = sign_jwt({"sub": "user:1", "exp": int(time.time()) + 15 * 60})
    start_response("200 OK", [("Content-Type", "application/jwt")])
    return [token.encode()]
