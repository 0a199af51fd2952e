"""Signs JWTs with a key in Signet, and follows the key's rotations. The key needs a rotation lead time."""

import base64
import json
import logging
import threading
import time
from typing import Any

import jwt
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import load_pem_public_key
from hvac.exceptions import InvalidPath, InvalidRequest
from jwt.utils import base64url_encode, to_base64url_uint

from session import Session

REFRESH_SECONDS = 30
MAX_STALE_SECONDS = 3600
ALGORITHMS = {"ecdsa-p256": ["ES256"], "ecdsa-p384": ["ES384"], "ecdsa-p521": ["ES512"], "ed25519": ["EdDSA"]}
RSA_ALGORITHMS = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"]


class KeySet:
    """Refreshes the key in a thread. If your server forks, create the key set in each worker process."""

    def __init__(self, signet: Session, name: str, algorithm: str) -> None:
        self._signet = signet
        self._name = name
        self._algorithm = algorithm
        self._expires = 0.0
        self._read()

        key_type = self._key["type"]
        supported = RSA_ALGORITHMS if key_type.startswith("rsa-") else ALGORITHMS.get(key_type, [])
        if algorithm not in supported:
            raise ValueError(f"the key {name} has the type {key_type}, so it can't sign with {algorithm}")

        threading.Thread(target=self._refresh_forever, daemon=True).start()

    def encode(self, claims: dict[str, Any], headers: dict[str, Any] | None = None) -> str:
        """Return a signed JWT, as jwt.encode does."""
        payload = jwt.encode(claims, "", algorithm="none").split(".")[1]
        try:
            return self._sign(payload, headers or {})
        except InvalidRequest:
            self._read()  # The version may have been replaced since the last read.
            return self._sign(payload, headers or {})

    def jwks(self) -> dict[str, Any]:
        """Return the public keys that verifiers should trust. During an outage, return the last ones for an hour."""
        if time.time() >= self._expires:
            raise RuntimeError(f"the public keys of {self._name} are out of date")

        key = self._key
        published = []
        for number, version in key["keys"].items():
            if version["state"] in ("pending", "active", "retired") and int(number) >= key["min_decryption_version"]:
                published.append({**public_jwk(version), "kid": key_id(version), "alg": self._algorithm, "use": "sig"})
        return {"keys": published}

    def _sign(self, payload: str, headers: dict[str, Any]) -> str:
        key = self._key
        number = key["default_version"]
        header = {"typ": "JWT", **headers, "alg": self._algorithm, "kid": key_id(key["keys"][str(number)])}
        signing_input = base64url_encode(json.dumps(header, separators=(",", ":")).encode()).decode() + "." + payload

        request = {
            "input": base64.b64encode(signing_input.encode()).decode(),
            "key_version": number,
            "marshaling_algorithm": "jws",
        }
        if self._algorithm != "EdDSA":
            request["hash_algorithm"] = "sha2-" + self._algorithm[2:]
        if self._algorithm.startswith("RS"):
            request["signature_algorithm"] = "pkcs1v15"
        if self._algorithm.startswith("PS"):
            request["salt_length"] = "hash"

        signed = self._signet.call(lambda c: c.adapter.post(f"/v1/transit/sign/{self._name}", json=request))
        return f"{signing_input}.{signed['data']['signature'].split(':')[-1]}"

    def _refresh_forever(self) -> None:
        while True:
            time.sleep(REFRESH_SECONDS)
            try:
                self._read()
            except Exception:
                logging.exception("can't read the key %s", self._name)

    def _read(self) -> None:
        path = f"/v1/transit/keys/{self._name}"
        try:
            response = self._signet.call(lambda c: c.adapter.get(path, params={"limit": 100}))
        except InvalidPath:
            self._expires = 0  # The key was deleted, so stop publishing it.
            raise

        self._key: dict[str, Any] = response["data"]
        self._expires = time.time() + MAX_STALE_SECONDS


def key_id(version: dict[str, Any]) -> str:
    return str(version.get("jwt_kid", version["kid"]))


def public_jwk(version: dict[str, Any]) -> dict[str, str]:
    """Convert a version's public key. Older releases of PyJWT can't do this, because they shorten EC coordinates."""
    if version["name"] == "ed25519":
        return {"kty": "OKP", "crv": "Ed25519", "x": base64url_encode(base64.b64decode(version["public_key"])).decode()}

    key = load_pem_public_key(version["public_key"].encode())
    if isinstance(key, rsa.RSAPublicKey):
        numbers = key.public_numbers()
        return {"kty": "RSA", "n": to_base64url_uint(numbers.n).decode(), "e": to_base64url_uint(numbers.e).decode()}

    assert isinstance(key, ec.EllipticCurvePublicKey)
    point = key.public_numbers()
    x, y = (base64url_encode(n.to_bytes((key.key_size + 7) // 8, "big")).decode() for n in (point.x, point.y))
    return {"kty": "EC", "crv": version["name"], "x": x, "y": y}
