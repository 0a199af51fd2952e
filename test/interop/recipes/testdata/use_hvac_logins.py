"""Logs in by jwt, kubernetes and cert through hvac, signs with each token, and prints hvac's version."""

import importlib.metadata
import os
from pathlib import Path

import hvac
from hvac.exceptions import Forbidden, InvalidRequest

files = Path(os.environ["IDENTITIES"])


def read(name):
    return (files / name).read_text()


def connect(token=""):
    return hvac.Client(url=os.environ["VAULT_ADDR"], token=token, verify=os.environ["VAULT_CACERT"], timeout=120)


def signs(client, metadata):
    assert client.secrets.transit.sign_data("release", "aGVsbG8K")["data"]["signature"].startswith("vault:v1:")
    got = client.auth.token.lookup_self()["data"]["meta"]
    assert metadata.items() <= got.items(), f"{got} lacks {metadata}"


def refused(error, function, *args, **kwargs):
    try:
        function(*args, **kwargs)
    except error:
        return
    raise AssertionError(f"{function.__name__} did not raise {error.__name__}")


root = connect(os.environ["VAULT_TOKEN"])
root.sys.enable_secrets_engine("transit")
root.secrets.transit.create_key("release", key_type="ecdsa-p256")
root.sys.create_or_update_policy("release", 'path "transit/sign/release" { capabilities = ["update"] }')
for method in "jwt", "kubernetes", "cert":
    root.sys.enable_auth_method(method)

root.auth.jwt.configure(oidc_discovery_url=os.environ["ISSUER"], oidc_discovery_ca_pem=read("ca.pem"))
root.auth.jwt.create_role(
    "job", user_claim="repository", allowed_redirect_uris=[], role_type="jwt", bound_audiences=["signet"],
    bound_claims={"repository": "acme/shop"}, claim_mappings={"ref": "ref"}, token_policies=["release"],
)
assert root.auth.jwt.list_roles()["data"]["keys"] == ["job"]
job = connect()
refused(InvalidRequest, job.auth.jwt.jwt_login, "job", read("pod.jwt"))
job.auth.jwt.jwt_login("job", read("job.jwt"))
signs(job, {"role": "job", "ref": "refs/heads/main"})

root.auth.kubernetes.configure(os.environ["CLUSTER"], read("cluster.pem"), read("reviewer.jwt"))
# This hvac's create_role has no parameter for the audience.
root.write(
    "auth/kubernetes/role/web",
    bound_service_account_names=["web"], bound_service_account_namespaces=["shop"], audience="signet", policies=["release"],
)
assert root.auth.kubernetes.read_role("web")["audience"] == "signet"
pod = connect()
refused(Forbidden, pod.auth.kubernetes.login, "web", read("reviewer.jwt"))
pod.auth.kubernetes.login("web", read("pod.jwt"))
signs(pod, {"service_account_name": "web", "service_account_namespace": "shop"})

root.auth.cert.create_ca_certificate_role("web", certificate=str(files / "ca.pem"), allowed_common_names="*.shop.example", token_policies=["release"])
refused(InvalidRequest, connect().auth.cert.login, cert_pem=str(files / "other.pem"), key_pem=str(files / "other.key"))
host = connect()  # a client keeps its connection, and with it the certificate
host.auth.cert.login(cert_pem=str(files / "web.pem"), key_pem=str(files / "web.key"))
signs(host, {"cert_name": "web", "common_name": "web.shop.example"})

print(importlib.metadata.version("hvac"))
