"""Verifies a token of every algorithm from key_set.py, and those that key_set_check.ts writes to stdin."""

import json
import os
import sys
from pathlib import Path
from unittest import TestCase, mock

import jwt
import key_set
from session import Session

signet = Session(os.environ["SIGNET_ADDR"], Path("role-id").read_text().strip(), Path("secret-id").read_text().strip())
results = json.load(sys.stdin)
assert len(results) == 10, results

for result in results:
    keys = key_set.KeySet(signet, result["name"], result["alg"])
    assert keys.jwks() == result["jwks"], result
    public = jwt.PyJWK(keys.jwks()["keys"][0]).key
    for token in (result["token"], keys.encode({"sub": "zoë"})):
        assert jwt.decode(token, public, algorithms=[result["alg"]]) == {"sub": "zoë"}

with TestCase().assertRaisesRegex(ValueError, "can't sign with ES384"):
    key_set.KeySet(signet, "ecdsa-p256", "ES384")

now = key_set.time.time()
with mock.patch.object(signet, "call", side_effect=OSError("an outage")):
    with mock.patch("time.time", return_value=now + 1800):
        assert keys.jwks() == results[-1]["jwks"]
    with mock.patch("time.time", return_value=now + 3601), TestCase().assertRaisesRegex(RuntimeError, "out of date"):
        keys.jwks()
