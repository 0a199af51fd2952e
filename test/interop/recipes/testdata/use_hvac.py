"""Uses the server at VAULT_ADDR through hvac, and prints hvac's version."""

import base64
import importlib.metadata
import os

import hvac
from hvac.exceptions import Forbidden, InvalidPath, InvalidRequest


def b64(text):
    return base64.b64encode(text.encode()).decode()


def same(got, want):
    assert got == want, f"got {got!r}, want {want!r}"


def refused(error, function, *args, **kwargs):
    try:
        function(*args, **kwargs)
    except error as raised:
        return raised
    raise AssertionError(f"{function.__name__} did not raise {error.__name__}")


def connect(token):
    return hvac.Client(url=os.environ["VAULT_ADDR"], token=token, timeout=120)


root = connect(os.environ["VAULT_TOKEN"])
transit = root.secrets.transit
order, alice, bob = b64("order"), b64("alice"), b64("bob")
shop = {"mount_point": "teams/shop"}


def mounts():
    root.sys.enable_secrets_engine("transit", path="teams/shop", description="Shop", config={"max_lease_ttl": "2h"})
    refused(InvalidRequest, root.sys.enable_secrets_engine, "transit", path="teams/shop")
    root.sys.tune_mount_configuration("teams/shop", default_lease_ttl="1h")
    tuning = root.sys.read_mount_configuration("teams/shop")["data"]
    same((tuning["description"], tuning["default_lease_ttl"], tuning["max_lease_ttl"]), ("Shop", 3600, 7200))
    listed = root.sys.list_mounted_secrets_engines()
    same(listed["data"]["teams/shop/"]["type"], "transit")
    same(listed["teams/shop/"], listed["data"]["teams/shop/"])
    refused(InvalidPath, transit.list_keys, **shop)


def encryption():
    transit.create_key("rsa", key_type="rsa-2048", **shop)
    transit.create_key("convergent", derived=True, convergent_encryption=True, **shop)
    for name in "rsa", "convergent":
        old = transit.encrypt_data(name, order, context=alice, **shop)["data"]["ciphertext"]
        transit.rotate_key(name, **shop)
        new = transit.rewrap_data(name, old, context=alice, **shop)["data"]["ciphertext"]
        same(transit.decrypt_data(name, new, context=alice, **shop)["data"]["plaintext"], order)
        transit.update_key_configuration(name, min_decryption_version=2, **shop)
        refused(InvalidRequest, transit.decrypt_data, name, old, context=alice, **shop)
        for bits in 128, 256, 512:
            key = transit.generate_data_key(name, "plaintext", context=alice, bits=bits, **shop)["data"]
            same(len(base64.b64decode(key["plaintext"])) * 8, bits)
            same(transit.decrypt_data(name, key["ciphertext"], context=alice, **shop)["data"]["plaintext"], key["plaintext"])

    items = [{"plaintext": order, "context": context} for context in (alice, bob)]
    results = transit.encrypt_data("convergent", "", batch_input=items, **shop)["data"]["batch_results"]
    same([result["ciphertext"] == new for result in results], [True, False])

    items = [{"ciphertext": new, "context": context} for context in (alice, bob)]
    text = str(refused(InvalidRequest, transit.decrypt_data, "convergent", "", batch_input=items, **shop))
    assert "1 of 2 batch items failed" in text, text
    assert order not in text, text


def signatures():
    transit.create_key("signing", key_type="ecdsa-p256", **shop)
    signature = transit.sign_data("signing", order, hash_algorithm="sha2-256", **shop)["data"]["signature"]
    same(transit.verify_signed_data("signing", order, signature=signature, **shop)["data"]["valid"], True)
    same(transit.verify_signed_data("signing", alice, signature=signature, **shop)["data"]["valid"], False)
    mac = transit.generate_hmac("signing", order, **shop)["data"]["hmac"]
    same(transit.verify_signed_data("signing", order, hmac=mac, **shop)["data"]["valid"], True)
    same(transit.list_keys(**shop)["data"]["keys"], ["convergent", "rsa", "signing"])


def logins():
    ci = {"mount_point": "ci"}
    root.sys.create_or_update_policy("signer", {"path": {"teams/shop/sign/*": {"capabilities": ["update"]}}})
    root.sys.enable_auth_method("approle", path="ci")
    root.sys.tune_auth_method("ci", default_lease_ttl=600)
    same(root.sys.read_auth_method_tuning("ci")["data"]["default_lease_ttl"], 600)
    same(root.sys.list_auth_methods()["data"]["ci/"]["type"], "approle")
    root.auth.approle.create_or_update_approle("runner", token_policies=["signer"], token_type="batch", **ci)
    role_id = root.auth.approle.read_role_id("runner", **ci)["data"]["role_id"]

    wrapper = root.write("auth/ci/role/runner/secret-id", wrap_ttl="10m")["wrap_info"]["token"]
    app = connect(wrapper)
    secret_id = app.sys.unwrap()["data"]["secret_id"]
    refused(InvalidRequest, root.sys.unwrap, wrapper)
    same(app.auth.approle.login(role_id, secret_id, **ci)["auth"]["lease_duration"], 600)
    same(app.auth.token.lookup_self()["data"]["type"], "batch")
    app.secrets.transit.sign_data("signing", order, **shop)
    refused(Forbidden, app.secrets.transit.read_key, "signing", **shop)

    wrapper = root.auth.token.create(policies=["signer"], wrap_ttl="10m")["wrap_info"]["token"]
    assert connect(root.sys.unwrap(wrapper)["auth"]["client_token"]).is_authenticated()
    root.sys.disable_auth_method("ci")
    assert "ci/" not in root.sys.list_auth_methods()["data"]


def removal():
    migration = root.sys.move_backend("teams/shop", "teams/store")["data"]["migration_id"]
    while (status := root.read("sys/remount/status/" + migration)["data"]["migration_info"]["status"]) == "in-progress":
        pass
    same(status, "success")
    same(transit.read_key("rsa", mount_point="teams/store")["data"]["latest_version"], 2)
    root.sys.disable_secrets_engine("teams/store")
    refused(InvalidPath, transit.read_key, "rsa", mount_point="teams/store")


for step in mounts, encryption, signatures, logins, removal:
    step()
print(importlib.metadata.version("hvac"))
