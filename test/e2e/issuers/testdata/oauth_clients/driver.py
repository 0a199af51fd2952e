"""Runs Authlib for TestOAuthClients.

Each line of stdin is a request, and each line of stdout a reply: see oauthLibRequest and
oauthLibReply.
"""

import json
import sys
import traceback

try:
    import authlib
    import requests
    from authlib.common.security import generate_token
    from authlib.integrations.requests_client import OAuth2Session, OAuthError
    from authlib.oauth2 import rfc8414
    from authlib.oidc import discovery
except ModuleNotFoundError as missing:
    print(json.dumps({"failure": f"{missing}: install python3-authlib and python3-requests"}))
    sys.exit()

DOCUMENTS = {
    "oauth-authorization-server": (rfc8414.get_well_known_url, rfc8414.AuthorizationServerMetadata),
    "openid-configuration": (discovery.get_well_known_url, discovery.OpenIDProviderMetadata),
}


class Client:
    def __init__(self, settings):
        locate, model = DOCUMENTS[settings["document"]]
        response = requests.get(locate(settings["issuer"], external=True))
        response.raise_for_status()
        self.metadata = model(response.json())
        self.session = OAuth2Session(
            settings["id"],
            settings["secret"] or None,
            token_endpoint_auth_method=settings["method"],
            revocation_endpoint_auth_method=settings["method"],
            redirect_uri=settings["redirect_uri"],
            code_challenge_method="S256",
        )

    def objections(self):
        """Runs each check of the metadata's validate(), which itself stops at the first error."""
        for key in self.metadata.REGISTRY_KEYS:
            try:
                getattr(self.metadata, "validate_" + key)()
            except ValueError as err:
                yield str(err)

    def login(self, request):
        verifier = generate_token(48)
        url, state = self.session.create_authorization_url(
            self.metadata["authorization_endpoint"],
            code_verifier=verifier,
            scope=request["scope"],
            login_hint=request["user"],
        )
        page = requests.get(url, allow_redirects=False)
        if page.status_code != 302:
            raise RuntimeError(f"login: status {page.status_code}: {page.text}")
        return self.session.fetch_token(
            self.metadata["token_endpoint"],
            authorization_response=page.headers["Location"],
            state=state,
            code_verifier=verifier,
        )

    def refresh(self, request):
        return self.session.refresh_token(self.metadata["token_endpoint"], request["token"])

    def credentials(self, request):
        return self.session.fetch_token(
            self.metadata["token_endpoint"], grant_type="client_credentials", scope=request["scope"]
        )

    def revoke(self, request):
        return body(self.session.revoke_token(self.metadata["revocation_endpoint"], request["token"]))

    def introspect(self, request):
        return body(self.session.introspect_token(self.metadata["introspection_endpoint"], request["token"]))


def body(response):
    """Parses a response to a revocation or an introspection, which Authlib leaves to its caller."""
    if response.status_code != 200:
        raise OAuthError(error=response.json()["error"], description=response.text)
    return response.json() if response.content else {}


def refusal(err):
    reply = {"failure": traceback.format_exc()}
    if isinstance(err, OAuthError):
        reply["error"] = err.error
    elif isinstance(err, requests.HTTPError) and err.response.status_code == 503:
        reply["error"] = "temporarily_unavailable"
    return reply


def main():
    print("{}", flush=True)
    client = None
    for line in sys.stdin:
        request = json.loads(line)
        try:
            if request["op"] == "configure":
                client = Client(request["settings"])
                reply = {"version": authlib.__version__, "objections": list(client.objections())}
            else:
                reply = getattr(client, request["op"])(request)
        except Exception as err:
            reply = refusal(err)
        print(json.dumps(reply), flush=True)


main()
