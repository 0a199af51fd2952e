"""Authlib logs in and refreshes. It repeats its configured scope in each refresh, although the login granted less."""

import json
import os
from urllib.parse import urljoin, urlsplit

import requests
from authlib.common.security import generate_token
from authlib.integrations.requests_client import OAuth2Session
from authlib.jose import JsonWebKey, jwt
from authlib.oidc.core import CodeIDToken

settings = json.loads(os.environ["SETTINGS"])


def log_in(url: str) -> str:
    """Follows an authorization request as alice, who allows it, and returns the URL at the client."""
    browser = requests.Session()
    for form in ({"username": "alice", "password": settings["password"]}, {"decision": "allow"}):
        url = urljoin(url, browser.post(url, data=form, allow_redirects=False).headers["Location"])
    assert urlsplit(url).path != "/authorize", url
    return url


def main() -> None:
    metadata = requests.get(settings["issuer"] + "/.well-known/openid-configuration").json()
    keys = JsonWebKey.import_key_set(requests.get(metadata["jwks_uri"]).json())
    client = OAuth2Session(
        settings["id"],
        settings["secret"],
        scope="openid email offline_access unknown",
        redirect_uri=settings["callback"],
        code_challenge_method="S256",
    )
    verifier, nonce = generate_token(48), generate_token()
    url, state = client.create_authorization_url(
        metadata["authorization_endpoint"], code_verifier=verifier, nonce=nonce
    )
    endpoint = metadata["token_endpoint"]
    first = client.fetch_token(endpoint, authorization_response=log_in(url), state=state, code_verifier=verifier)
    expected = {"nonce": nonce, "client_id": settings["id"]}
    jwt.decode(first["id_token"], keys, claims_cls=CodeIDToken, claims_params=expected).validate(leeway=60)

    tokens = [dict(first), dict(client.refresh_token(endpoint)), dict(client.refresh_token(endpoint))]
    assert len({token["access_token"] for token in tokens}) == 3
    assert {token["scope"] for token in tokens} == {"openid email"}
    assert client.get(metadata["userinfo_endpoint"]).json()["email"] == "alice@example.com"


main()
