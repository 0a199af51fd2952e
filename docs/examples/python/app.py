"""Signs and encrypts a message, and writes a JWT to the file token.jwt."""

import base64
import os
from pathlib import Path

from session import Session

signet = Session(os.environ["SIGNET_ADDR"], Path("role-id").read_text().strip(), Path("secret-id").read_text().strip())
message = base64.b64encode(b"order 1001").decode()

signed = signet.call(lambda c: c.secrets.transit.sign_data("receipts", message))
signature = signed["data"]["signature"]
checked = signet.call(lambda c: c.secrets.transit.verify_signed_data("receipts", message, signature=signature))
print("signature is valid:", checked["data"]["valid"])

encrypted = signet.call(lambda c: c.secrets.transit.encrypt_data("orders", message))
ciphertext = encrypted["data"]["ciphertext"]
decrypted = signet.call(lambda c: c.secrets.transit.decrypt_data("orders", ciphertext))
print("decrypted:", base64.b64decode(decrypted["data"]["plaintext"]).decode())

request = {"sub": "user:1", "scope": "orders:read"}
issued = signet.call(lambda c: c.adapter.post("/v1/jwt/sign/acme/access", json=request))
Path("token.jwt").write_text(issued["data"]["token"])
print("wrote token.jwt")
