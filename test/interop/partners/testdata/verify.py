"""Verifies the tokens of docs/jwt/partners.md with PyJWT, and compares them with what each partner asks for.

It runs in the directory of the page's commands, which has each token in a file named after its variable. Keys
come from the partner's own file, or from what was registered with the partner. The arguments are the Unix
times before and after the commands.
"""
import base64
import glob
import hashlib
import re
import sys

import jwt
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

before, after = int(sys.argv[1]), int(sys.argv[2])
ANY = object()


def read(name):
    with open(name, "rb") as file:
        return file.read().strip()


def key_file(name):
    return serialization.load_pem_private_key(read(name), None).public_key()


def snowflake(name):
    der = base64.b64decode(re.search(rb"'(.*)'", read(name))[1], validate=True)
    iss = "ACME-PROD.LOADER.SHA256:" + base64.b64encode(hashlib.sha256(der).digest()).decode()
    return serialization.load_der_public_key(der), RS256, {"iss": iss, "sub": "ACME-PROD.LOADER", "iat": 0, "exp": 600}


def github(name):
    return key_file(name), RS256, {"iss": "Iv23liExampleClientID", "iat": -60, "exp": 540}


RS256, ES256 = {"alg": "RS256", "typ": "JWT"}, {"alg": "ES256", "typ": "JWT"}
ACCOUNT, APP = "backup@acme.iam.gserviceaccount.com", "aaaaaaaa-0000-1111-2222-bbbbbbbbbbbb"
certificate = x509.load_pem_x509_certificate(read("entra.crt"))
thumbprint = base64.urlsafe_b64encode(certificate.fingerprint(hashes.SHA256())).decode().rstrip("=")
(jwk,) = jwt.PyJWKSet.from_json(read("jwks.json")).keys
vapid = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), base64.urlsafe_b64decode(read("vapid_key") + b"="))
assert vapid.public_numbers() == key_file("vapid.pem").public_numbers(), "the VAPID key is not the imported one"

# name: key, header, claims. Times are seconds from the moment of signing.
RULES = {
    "github": github("github-app.pem"),
    "github_rotated": github("github-app-2.pem"),
    "github_back": github("github-app.pem"),
    "apple_login": (key_file("AuthKey_SIGNIN1234.p8"), {"alg": "ES256", "kid": "SIGNIN1234"}, {
        "iss": "TEAM123456", "sub": "com.example.web", "aud": "https://appleid.apple.com", "iat": 0, "exp": 300}),
    "apns": (key_file("AuthKey_PUSH567890.p8"), {"alg": "ES256", "kid": "PUSH567890"}, {"iss": "TEAM123456", "iat": 0, "exp": 3600}),
    "app_store": (key_file("AuthKey_STORE12345.p8"), ES256 | {"kid": "STORE12345"}, {
        "iss": "11111111-2222-3333-4444-555555555555", "aud": "appstoreconnect-v1", "iat": 0, "exp": 900,
        "scope": ["GET /v1/apps?fields[apps]=name,sku", "GET /v1/builds"]}),
    "app_store_individual": (key_file("ApiKey_PERSON123456.p8"), ES256 | {"kid": "PERSON123456"}, {
        "sub": "user", "aud": "appstoreconnect-v1", "iat": 0, "exp": 900}),
    "google": (key_file("google.pem"), RS256 | {"kid": "0123abcd"}, {
        "iss": ACCOUNT, "sub": ACCOUNT, "aud": "https://oauth2.googleapis.com/token", "iat": 0, "exp": 300,
        "scope": "https://www.googleapis.com/auth/pubsub"}),
    "google_direct": (key_file("google.pem"), RS256 | {"kid": "0123abcd"}, {
        "iss": ACCOUNT, "sub": ACCOUNT, "aud": "https://pubsub.googleapis.com/", "iat": 0, "exp": 3600}),
    "entra": (certificate.public_key(), {"alg": "PS256", "typ": "JWT", "x5t#S256": thumbprint}, {
        "iss": APP, "sub": APP, "jti": ANY, "iat": 0, "nbf": -30, "exp": 300,
        "aud": "https://login.microsoftonline.com/cccccccc-3333-4444-5555-dddddddddddd/oauth2/v2.0/token"}),
    "snowflake": snowflake("register.sql"),
    "snowflake_rotated": snowflake("register-2.sql"),
    "vapid": (vapid, ES256, {"sub": "mailto:ops@example.com", "aud": "https://push.example.net", "exp": 12 * 3600}),
    "assertion": (jwk.key, RS256 | {"kid": jwk.key_id}, {
        "iss": "billing-client", "sub": "billing-client", "aud": "https://login.partner.example", "jti": ANY, "iat": 0, "nbf": -30, "exp": 60}),
}
assert sorted(glob.glob("jwt_*")) == sorted("jwt_" + name for name in RULES), "each token of the page needs its rules here"
assert read("register.sql").split(b"'")[1] != read("register-2.sql").split(b"'")[1], "the rotation has no new key"

for name, (key, header, want) in RULES.items():
    token = read("jwt_" + name)
    # A busy machine may be slow, so the times are compared below and not with the clock.
    claims = jwt.decode(token, key, [header["alg"]], audience=want.get("aud"), leeway=3600)
    assert jwt.get_unverified_header(token) == header, (name, jwt.get_unverified_header(token))
    signed = claims["exp"] - want["exp"]
    assert before - 1 <= signed <= after, (name, claims)
    for claim, value in want.items():
        if isinstance(value, int):
            want[claim] = signed + value
        elif value is ANY:
            want[claim] = claims[claim]
    assert claims == want, (name, claims)
    print(name, "holds")
