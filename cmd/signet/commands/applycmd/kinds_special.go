package applycmd

import (
	"errors"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/commands/keyfile"
	"github.com/signet-kms/signet/kms/profile"
)

// This file has the kinds whose defaults depend on each other, or that are more than one path of the API.

func describeBuiltIn(o *object, s settings) error {
	s.setDefault("description", map[id]string{
		idOf("mount", "transit"): "keys that sign and encrypt", idOf("auth", "approle"): "logins of machines", idOf("auth", "token"): "tokens",
	}[o.id])
	return nil
}

func completeAuth(o *object, s settings) error {
	if !slices.Contains([]string{"approle", "jwt", "oidc", "kubernetes", "cert", "token"}, s.text("type")) {
		return &fault{"type", "must be approle, jwt, oidc, kubernetes or cert"}
	}
	for _, name := range []string{"default_lease_ttl", "max_lease_ttl"} {
		if s.number(name) == o.kind.defaults.number(name) { // the server doesn't store such a lease
			delete(s, name)
		}
	}
	return errors.Join(completeTokenType(o, s), describeBuiltIn(o, s))
}

func completeTokenType(_ *object, s settings) error {
	if s.text("token_type") == "default" {
		s["token_type"] = encode("default-service")
	}
	return nil
}

func readMount(c *cluster, o *object) (settings, error) {
	s, err := c.get(o.path())
	if err != nil {
		return nil, err
	}
	keys, err := c.get(o.name + "/config/keys")
	keys["description"] = s["description"]
	return keys, err
}

func writeMount(c *cluster, ch *change, body settings) error {
	own, path := body.pick("description"), ch.path()+"/tune"
	if ch.old == nil {
		own["type"], path = encode("transit"), ch.path()
	}
	return c.postEach(ch, post{path, own}, post{ch.name + "/config/keys", body})
}

func completeKey(o *object, s settings) error {
	// A file names the parameter set of ML-DSA as part of the type.
	known := slices.DeleteFunc(slices.Clone(o.kind.fields["type"].Enum), func(t string) bool { return t == wire.KeyMLDSA })
	if !slices.Contains(known, s.text("type")) {
		return &fault{"type", "must be one of " + strings.Join(known, ", ")}
	}
	if s.text("type") == wire.KeyHMAC {
		s.setDefault("key_size", 32)
	}

	signsJWTs := !keyfile.Symmetric(s.text("type")) && isZero(s["derived"])
	if !isZero(s["public_jwks"]) && !signsJWTs {
		return &fault{"public_jwks", "needs a key that can sign JWTs, but this key is symmetric or derived"}
	}
	return checkDeviceRotation(s, "auto_rotate_period")
}

// errIssuersKey marks a key that is part of an issuer.
var errIssuersKey = errors.New("this key belongs to an issuer, so configure it in the issuer's block")

func readKey(c *cluster, o *object) (settings, error) {
	s, err := c.get(o.path())
	if s.text("issuer") != "" {
		return nil, errIssuersKey
	}
	if set := s.text("parameter_set"); set != "" {
		s["type"] = encode(s.text("type") + "-" + set)
	}
	o.imported = string(s["imported_key"]) == "true"
	if err == nil {
		o.rule, err = c.ruleOf(o.id, s)
	}
	return s, err
}

func writeKey(c *cluster, ch *change, body settings) error {
	setsLeadTime := body.number("rotation_lead_time") > 0
	if setsLeadTime && isZero(ch.settings["latest_is_signing"]) && !keyfile.Symmetric(ch.settings.text("type")) {
		ch.warnings = append(ch.warnings, "if Vault clients such as cosign or Dex use this key, also set "+
			"latest_is_signing; without it, they choose the wrong public key while a version is pending")
	}

	create := body.pick(ch.kind.fixed...)
	if ch.old != nil {
		create = nil
	}
	return c.postEach(ch, post{ch.path(), create}, post{ch.path() + "/config", body})
}

func readAuth(c *cluster, o *object) (settings, error) {
	s, err := c.get(o.path())
	if err == nil {
		err = json.Unmarshal(s["config"], &s)
	}
	return s, err
}

func writeAuth(c *cluster, ch *change, body settings) error {
	create := body.pick("type")
	if ch.old != nil {
		return c.postEach(ch, post{ch.path() + "/tune", body})
	}
	create["description"] = encode(body.pick("description").text("description"))
	create["config"] = body.nested()
	return c.postEach(ch, post{ch.path(), create})
}

func completeIssuer(o *object, s settings) error {
	alg := jose.Alg(s.text("alg"))
	switch {
	case !alg.Known():
		return &fault{"alg", "is not an algorithm such as ES256, RS256 or EdDSA"}
	case s["issuer"] == nil && isZero(s["outbound"]):
		return &fault{"issuer", "is missing; set it to the URL for the tokens' iss claim"}
	case alg.Kty() == jose.KtyRSA:
		s.setDefault("key_type", wire.KeyRSA2048)
	case o.setting("key_type").value != nil && s["key_type"] != nil && !keyTypeFits(s.text("key_type"), alg):
		return &fault{"key_type", "doesn't match the algorithm " + string(alg) + "; set alg, " +
			"and set key_type only for RSA"}
	default:
		delete(s, "key_type") // it follows from alg
	}
	s.setDefault("rotation.lead_time", 2*s.number("jwks_max_age"))
	if s.text("jwks_uri") == strings.TrimSuffix(s.text("issuer"), "/")+"/jwks.json" {
		delete(s, "jwks_uri")
	}
	return checkDeviceRotation(s, "rotation.period")
}

// keyTypeFits reports whether an algorithm that is not RSA's has keys of that type.
func keyTypeFits(keyType string, alg jose.Alg) bool {
	switch alg.Kty() {
	case jose.KtyOKP:
		return keyType == wire.KeyEd25519
	case jose.KtyOct:
		return keyType == wire.KeyHMAC
	case jose.KtyAKP:
		return keyType == "ml-dsa" || strings.EqualFold(keyType, string(alg))
	}
	return keyType == map[jose.Alg]string{jose.ES256: wire.KeyECDSAP256, jose.ES384: wire.KeyECDSAP384, jose.ES512: wire.KeyECDSAP521}[alg]
}

// readIssuer takes the algorithm of a rotation under way, so that the file may change as soon as that has begun.
func readIssuer(c *cluster, o *object) (settings, error) {
	s, err := c.get(o.path())
	var versions []wire.IssuerVersion
	if err == nil {
		err = json.Unmarshal(s["versions"], &versions)
	}
	for _, v := range versions {
		if v.State == wire.StatePending && v.Alg != "" {
			s["alg"], s["key_type"] = encode(v.Alg), encode(v.KeyType)
		}
		o.imported = o.imported || v.Imported && v.State == wire.StateActive
	}
	return s, err
}

func readProfile(c *cluster, o *object) (settings, error) {
	s, err := c.get(o.path())
	var inner settings
	if err == nil {
		err = json.Unmarshal(s["profile"], &inner)
	}
	return inner, err
}

// completeProfile compiles a profile as the server does, and takes the defaults from the result.
func completeProfile(o *object, s settings) error {
	p, err := profile.Parse(s.nested())
	if err == nil && o.outbound != nil {
		err = p.ForIssuer(*o.outbound)
	}
	if err != nil {
		return profileFault(err)
	}
	rules, err := p.Compile()
	if err != nil {
		return profileFault(err)
	}
	ttl, maxTTL := rules.TTL()
	s["typ"], s["ttl"], s["max_ttl"], s["max_token_bytes"] = encode(rules.Typ()), encode(ttl), encode(maxTTL), encode(rules.MaxTokenBytes())
	s["format"], s["scope_format"] = encode(p.Format), encode(p.ScopeFormat)
	if s["encrypt.recipient"] == nil {
		return nil
	}
	key, err := jose.ParseForeignJWK(p.Encrypt.Recipient)
	if err != nil {
		return &fault{"encrypt.recipient", "is invalid: " + err.Error()}
	}
	spki, err := key.SPKI()
	if err == nil {
		s["encrypt.recipient"], err = jose.RecipientJWK(spki, jose.KeyAlg(p.Encrypt.Alg), key.KID)
	}
	if err != nil {
		return &fault{"encrypt.recipient", "is invalid: " + err.Error()}
	}
	s["encrypt.recipient"] = encode(s["encrypt.recipient"])
	return nil
}

func profileFault(err error) error {
	if wrong := (*profile.Error)(nil); errors.As(err, &wrong) {
		return &fault{wrong.Field, wrong.Why}
	}
	return err
}

func completeClient(o *object, s settings) error {
	if s.text("token_endpoint_auth_method") != wire.AuthNone {
		s.setDefault("approle", o.name)
		s["approle"] = encode(idOf("role", strings.TrimPrefix(s.text("approle"), "auth/")).label())
	}
	return nil
}
