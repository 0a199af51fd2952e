"""An ordinary verifier. Its arguments are the URL of a JWKS and some tokens. It prints a result for each token."""

import sys

import jwt

keys = jwt.PyJWKClient(sys.argv[1])
for token in sys.argv[2:]:
    try:
        key = keys.get_signing_key_from_jwt(token)
        jwt.decode(token, key.key, algorithms=["RS256"])
        print("imported" if key.key_id == "2024-01" else "rotated")
    except jwt.PyJWTError:
        print("rejected")
