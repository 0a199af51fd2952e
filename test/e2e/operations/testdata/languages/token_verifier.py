"""An ordinary verifier. Its argument is the URL of a JWKS. It prints a result for each token that it reads."""

import sys

import jwt

keys = jwt.PyJWKClient(sys.argv[1])
for line in sys.stdin:
    token = line.strip()
    try:
        key = keys.get_signing_key_from_jwt(token)
        jwt.decode(token, key.key, algorithms=["RS256"])
        print("imported" if key.key_id == "2024-01" else "rotated", flush=True)
    except jwt.PyJWTError as error:
        print("unavailable" if "Fail to fetch" in str(error) else "rejected", flush=True)
