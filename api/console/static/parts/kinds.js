// What the forms create and change. A kind has:
//   block, noun   its type of block in a file for `signet apply`, and its name in sentences
//   at, label     its path, and its label in a file, from its parent and name
//   settings      the settings in a read's answer, with all that a file needs
//   replaces      a write replaces the whole object, instead of changing the given settings
//   write         adapts the path and settings of a write; optional
// A field has a setting's `name`, a `label`, and optionally:
//   type, options, rows, mono, hint, placeholder   its control; the types are in settings.js
//   default       what the server takes if it is left out, unless that is zero
//   initial       what a new object starts with; a function gets the other settings and the object's name
//   when          whether the setting applies, given the settings before it and the form's context
//   fixed, later  it can be set only at creation, or only afterwards
//   more          it stands under "More settings"
//   none          words for its being unset
//   called        a pattern for the server's other names for it
import { algorithms } from "../jose/algorithms.js";
import { path } from "./api.js";
import { flat, secondsOf } from "./settings.js";

const pick = (data, { fields }) => Object.fromEntries(Object.entries(flat(data)).filter(([name]) => fields.some((field) => field.name === name)));
const without = (data, names) => Object.fromEntries(Object.entries(data).filter(([name]) => !names.includes(name)));
const below = (usual) => (parent, name) => parent === usual ? name : `${parent}/${name}`;
const more = (fields) => fields.map((field) => ({ ...field, more: true }));

const labels = [
  { name: "description", label: "Description" },
  { name: "owner", label: "Owner", hint: "Whom to ask about it, such as a team." },
];

export const keyTypeOf = (key) => [key.type, key.parameter_set ?? []].flat().join("-");
const keyTypes = Object.entries({
  "signs": ["ecdsa-p256", "ecdsa-p384", "ecdsa-p521", "ed25519"], "signs, post-quantum": ["ml-dsa-44", "ml-dsa-65", "ml-dsa-87"],
  "signs and encrypts": ["rsa-2048", "rsa-3072", "rsa-4096"], "encrypts": ["aes256-gcm96", "aes128-gcm96", "chacha20-poly1305", "xchacha20-poly1305"],
  "makes HMACs": ["hmac"],
}).flatMap(([does, names]) => names.map((name) => [name, `${name}: ${does}`]));
const isAEAD = ({ type }) => /^aes|chacha/.test(type);

export const key = {
  block: "key", noun: "key", example: "release", label: below("transit"),
  at: (mount, name) => path`${mount.split("/")}/keys/${name}`,
  settings: (data) => ({ ...pick(data, key), type: keyTypeOf(data) }),
  write(at, body, { created }) {
    const set = /^ml-dsa-(\d+)$/.exec(body.type)?.[1];
    return created ? [at, { ...body, ...set && { type: "ml-dsa", parameter_set: set } }] : [at + "/config", body];
  },
  fields: [
    { name: "type", label: "Type", options: keyTypes, initial: "ecdsa-p256", fixed: true },
    ...labels,
    { name: "tags", label: "Tags", type: "pairs", called: "tag" },
    { name: "auto_rotate_period", label: "Rotate every", type: "duration", placeholder: "never", hint: "Such as 90d." },
    ...more([
      { name: "key_size", label: "Size in bytes", type: "number", default: 32, fixed: true, when: ({ type }) => type === "hmac" },
      { name: "derived", label: "Derive a key for each request's context", type: "check", fixed: true, when: (s) => isAEAD(s) || s.type === "ed25519" },
      { name: "convergent_encryption", label: "Equal plaintexts give equal ciphertexts", type: "check", fixed: true, when: (s) => isAEAD(s) && s.derived },
      { name: "rotation_lead_time", label: "Lead time", type: "duration", later: true, placeholder: "none", hint: "How long a new version is pending." },
      { name: "deletion_allowed", label: "May be deleted", type: "check", later: true },
    ]),
  ],
};

/** Where this node publishes an issuer's documents, as the browser reaches it. */
export const issuerURL = (name) => new URL("../issuers/", location.href).href + name;
const own = (settings) => !settings.outbound;

export const issuer = {
  block: "issuer", noun: "issuer", example: "acme", label: (_, name) => name,
  at: (_, name) => path`jwt/issuers/${name}`,
  settings(data) {
    const { alg = data.alg, key_type = data.key_type } = data.versions.find((v) => v.state === "pending") ?? {}; // as apply reads it
    const usual = { jwks_uri: data.issuer.replace(/\/$/, "") + "/jwks.json", "rotation.lead_time": 2 * data.jwks_max_age };
    return Object.fromEntries(Object.entries(pick({ ...data, alg, key_type }, issuer)).filter(([name, value]) => value !== usual[name]));
  },
  write(at, body, { settings }) { // the server would keep the old lead time, where the form and the file say "twice the cache time"
    const follows = !settings["rotation.lead_time"] && ("jwks_max_age" in body || "rotation.lead_time" in body);
    return [at, follows ? { ...body, "rotation.lead_time": Math.ceil(2 * secondsOf(settings.jwks_max_age ?? 300)) } : body];
  },
  fields: [
    { name: "outbound", label: "Its tokens are for a partner who has the key on record (outbound)", type: "check", fixed: true, more: true },
    { name: "issuer", label: "URL", mono: true, fixed: true, initial: (settings, name) => own(settings) ? issuerURL(name) : "",
      hint: "Tokens carry it as iss, and verifiers fetch the keys below it. It can never change, so use the address that they will reach." },
    { name: "alg", label: "Algorithm", options: [...algorithms.keys()], default: "ES256", fixed: true, hint: "A rotation can change it later." },
    { name: "key_type", label: "Key size", options: ["rsa-2048", "rsa-3072", "rsa-4096"], default: "rsa-2048", fixed: true, when: ({ alg = "" }) => /^[RP]S/.test(alg) },
    { name: "rotation.period", label: "Rotate every", type: "duration", initial: "30d", placeholder: "never", hint: "Such as 30d. Empty means only by hand.", when: own },
    ...more([
      { name: "jwks_max_age", label: "Verifiers cache the keys for", type: "duration", default: 300, when: own },
      { name: "rotation.lead_time", label: "Lead time", type: "duration", placeholder: "twice the cache time", hint: "How long a new key is published before it signs.", when: own },
      { name: "leeway", label: "Tolerated clock skew", type: "duration", default: 30, when: own },
      { name: "jwks_uri", label: "URL of the key set", mono: true, placeholder: "the issuer's URL, then /jwks.json", when: own },
      { name: "authorization_endpoint", label: "URL of your login page", mono: true, when: own },
      { name: "deletion_allowed", label: "May be deleted", type: "check" },
    ]),
  ],
};

const forPartner = (_, { outbound }) => outbound;

export const profile = {
  block: "profile", noun: "profile", example: "access", label: below(), replaces: true,
  about: "A profile says what an issuer's tokens may contain, and how long they last.",
  at: (parent, name) => path`jwt/issuers/${parent}/profiles/${name}`,
  settings: (data) => flat(data.profile),
  fields: [
    { name: "audience", label: "Audiences", type: "lines", mono: true, none: "Any", hint: "The services that the tokens are for, such as api://orders. Empty allows any." },
    { name: "subject", label: "Subjects", mono: true, none: "Any", hint: "A regular expression, such as ^user:. Empty allows any." },
    { name: "scopes", label: "Scopes", type: "lines", mono: true, none: "None" },
    { name: "ttl", label: "Lifetime", type: "duration", default: 900 },
    { name: "max_ttl", label: "Longest lifetime", type: "duration", default: 3600, hint: "The most that a request may ask for." },
    ...more([
      { name: "claims.forced", label: "Claims that Signet sets", type: "json", mono: true, hint: 'A JSON object, such as {"tenant": "acme"}.' },
      { name: "claims.allowed", label: "Claims that callers may set", type: "allowed", mono: true, none: "Any", zeroCounts: () => true, hint: "Empty allows any, and [] none." },
      { name: "claims.required", label: "Required claims", type: "lines", mono: true },
      { name: "claims.forbidden", label: "Forbidden claims", type: "lines", mono: true },
      { name: "claims.per_login", label: "Claims that stay with one login", type: "lines", mono: true },
      { name: "claims.schema", label: "JSON Schema of the claims", type: "json", mono: true, zeroCounts: () => true },
      { name: "audit_claims", label: "Claims audited in clear", type: "lines", mono: true },
      { name: "format", label: "Format", options: [["jwt", "JWT"], ["opaque", "Opaque: only Signet can read the claims"]], default: "jwt" },
      { name: "typ", label: "Type in the header", mono: true, placeholder: "at+jwt, or JWT if the issuer is outbound" },
      { name: "max_nbf", label: "Latest start after issuing", type: "duration", placeholder: "at once" },
      { name: "max_token_bytes", label: "Largest size in bytes", type: "number", default: 8192 },
      { name: "omit", label: "Left out of tokens", type: "checks", options: ["sub", "aud", "client_id", "nbf", "jti", "iat", "kid", "typ"], when: forPartner },
      { name: "backdate", label: "Backdated by", type: "duration", when: forPartner },
      { name: "scope_format", label: "Form of the scope", options: [["", "Words with spaces between them"], ["list", "A JSON list"]], when: forPartner },
      { name: "header", label: "Further members of the header", type: "json", mono: true, when: forPartner },
    ]),
  ],
};

const isPublic = (settings) => settings.token_endpoint_auth_method === "none";

export const client = {
  block: "client", noun: "OAuth client", example: "shop", label: below(), replaces: true,
  nameField: { label: "Application", hint: "A client has the name of an application, which you register under Access.", called: "no application" },
  at: (parent, name) => path`jwt/issuers/${parent}/clients/${name}`,
  settings: (data) => without(data, ["name", "issuer", "creation_time", "update_time", data.approle === data.name && "approle"]),
  fields: [
    { name: "grant_types", label: "Gets tokens", type: "checks", initial: ["client_credentials"], required: true,
      options: [["client_credentials", "For itself (client credentials)"], ["authorization_code", "For users who log in (authorization code)"], ["refresh_token", "By refresh token"]] },
    { name: "profiles", label: "Profiles", type: "lines", mono: true, called: "no profile", hint: "This issuer's profiles for its tokens." },
    { name: "redirect_uris", label: "Redirect URIs", type: "lines", mono: true, hint: "Needed if users log in." },
    { name: "token_endpoint_auth_method", label: "Proves itself with", default: "client_secret_basic",
      options: [["client_secret_basic", "A secret, in the header"], ["client_secret_post", "A secret, in the body"], ["none", "Nothing: a public client"]] },
    { name: "approle", label: "Role of its secrets", mono: true, placeholder: "the application's name", hint: "This AppRole's secret ids are the client's secrets.", called: "role", when: (s) => !isPublic(s) },
    { name: "dpop_bound_access_tokens", label: "Tokens are bound to its key (DPoP)", type: "check", initial: isPublic, zeroCounts: isPublic,
      hint: "If not, whoever steals a token can use it." },
  ],
};

export const application = {
  block: "application", noun: "application", example: "shop", label: (_, name) => name,
  about: "An application is a service's name here. It logs in by a role, and can be blocked as a whole.",
  at: (_, name) => path`identity/applications/${name}`,
  settings: (data) => pick(data, application),
  fields: [
    ...labels,
    { name: "policies", label: "Own policies", type: "lines", mono: true, hint: "Its tokens have these, and those of their role." },
    { name: "metadata", label: "Metadata", type: "pairs", hint: "Profiles can put it into claims." },
  ],
};

// A role's name may begin with its mount, as in a file.
const rolePath = (parts) => path`auth/${parts.length > 1 ? parts.slice(0, -1) : "approle"}/role/${parts.at(-1)}`;

export const role = {
  block: "role", noun: "AppRole", example: "shop", label: (_, name) => name,
  about: "A machine logs in with a role's id and a secret id, and gets a service token.",
  nameField: { hint: "MOUNT/NAME, if the auth method is not at approle/." },
  at: (_, name) => rolePath(name.split("/")),
  settings: (data) => without(data, ["policies", "period", "local_secret_ids", "bound_cidr_list", "closed"]),
  fields: [
    { name: "application", label: "Application", mono: true, hint: "Its tokens belong to this application, and have its policies." },
    { name: "token_policies", label: "Policies", type: "lines", mono: true },
    { name: "token_ttl", label: "Token lifetime", type: "duration", placeholder: "the auth method's", hint: "Such as 20m." },
    { name: "secret_id_ttl", label: "Secret id lifetime", type: "duration", placeholder: "unlimited" },
    ...more([
      { name: "bind_secret_id", label: "Needs a secret id", type: "check", default: true },
      { name: "secret_id_num_uses", label: "Logins with one secret id", type: "number", placeholder: "unlimited" },
      { name: "secret_id_bound_cidrs", label: "Logins only from", type: "lines", mono: true, hint: "Such as 10.0.0.0/8." },
      { name: "token_bound_cidrs", label: "Tokens work only from", type: "lines", mono: true },
      { name: "token_max_ttl", label: "Renewable up to", type: "duration", placeholder: "the auth method's" },
      { name: "token_explicit_max_ttl", label: "Hard limit of the lifetime", type: "duration", placeholder: "none" },
      { name: "token_period", label: "Renewable for ever, within each", type: "duration", placeholder: "no" },
      { name: "token_num_uses", label: "Uses of one token", type: "number", placeholder: "unlimited" },
      { name: "token_type", label: "Kind of token", options: [["default", "The auth method's"], ["service", "Service"], ["batch", "Batch"]], default: "default" },
      { name: "token_no_default_policy", label: "Without the policy default", type: "check" },
    ]),
  ],
};

export const policy = {
  block: "policy", noun: "policy", example: "shop", label: (_, name) => name.toLowerCase(), replaces: true,
  about: "A policy grants nothing until an application, a role or a token has it.",
  at: (_, name) => path`sys/policies/acl/${name}`,
  settings: (data) => pick(data, policy),
  fields: [{
    name: "policy", label: "Rules", rows: 8, mono: true, called: "\\d+:\\d+", initial: 'path "transit/sign/KEY" {\n  capabilities = ["update"]\n}\n',
    hint: "Each rule allows capabilities on a path: create, read, update, delete, list or sudo. Signing and encrypting are update.",
  }],
};
