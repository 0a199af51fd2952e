// Says in words what a record's operation does. The server generates operations.js from package audit/operation.
import { joined, named } from "../../parts/phrase.js";
import { missingCodes, operations } from "./operations.js";

/** Returns the row of a record's operation, or {}. auth/* stands for every type of auth method except token. */
export const operationOf = (r) =>
  operations.get(r.operation) ?? operations.get(r.operation?.replace(/^auth\/(?!token\/)[^/]+/, "auth/*")) ?? {};

/** Reports whether a record is a permitted read of a missing object, as operation.FoundNothing does in the server. */
export const foundNothing = (r) =>
  r.outcome === "refused" && !!operationOf(r).mayMiss && !!r.accessor && missingCodes.includes(r.code);

const nameOf = (value) => value && named(value);
const collection = /^(?:jwt\/issuers\/[^/]+|identity|auth\/[^/]+|sys\/(?:policies|quotas|wrapping|storage\/raft)|sys(?=\/policy\/))\/[^/]+\/(.+)/;

// Where a record does not name its object, or is of another mount than the default one, the path says more.
export function keyOf(r) {
  const name = r.issuer ? [r.issuer, r.profile].filter(Boolean).join("/") : r.key;
  return nameOf(/^(transit|jwt)\//.test(r.path) && name || (r.path ?? name));
}

// In the words of an operation, {NAME} is one of these, or else one of the record's fields.
const names = {
  key: keyOf,
  path: (r) => nameOf(r.path),
  type: (r) => r.operation.split("/")[1],
  issuer: (r) => nameOf(/^jwt\/issuers\/([^/]+)/.exec(r.path)?.[1] ?? r.issuer),
  mount: (r) => nameOf(r.fields?.mount ?? r.path),
  prefix: (r) => nameOf(r.fields?.prefix ?? r.path),
  name(r) {
    const [area, type] = r.operation.split("/"), rest = collection.exec(r.path)?.[1];
    if (!rest || area === "auth" && !r.path.startsWith(`auth/${type}/`)) return nameOf(r.path);
    return named(area === "sys" ? rest : rest.split("/")[0]);
  },
  version: (r) =>
    r.key_version && r.key ? joined([`version ${r.key_version} of `, keyOf(r)]) : joined(["a version of ", keyOf(r)]),
  record: ({ fields: f }) => f?.of_seq && joined([`for record ${f.of_seq} of node `, named(f.of_node)]),
  findings: ({ fields: f }) =>
    f?.findings ? `${f.findings.includes(" ") ? "findings" : "finding"} ${f.findings.replaceAll(" ", ", ")}` : "findings",
};

function templateOf(r) {
  if (r.fields?.unwrapped) return "fetch the JWT for a token of {key}";
  if (r.operation === "jwt/revoke" && r.claims?.family) return "end a login at {key}";
  if (r.operation === "sys/unseal" && r.display_name === "unattended") return "unseal the node";
  if (r.path === "sys/quotas/config" && r.operation) {
    return `${r.method === "GET" ? "read" : "change"} the settings of rate limits`;
  }
  const known = operationOf(r).words;
  if (!known) { // such as a request that was denied before it had an operation
    return r.path && `${r.method === "GET" ? "read" : "call"} {path}`;
  }
  return r.method === "GET" ? known.replace(/^set /, "read ") : known;
}

const irregular = new Map(Object.entries({
  read: "read", set: "set", reset: "reset", write: "wrote", run: "ran", begin: "began", find: "found", send: "sent",
  spend: "spent",
  log: "logged", stop: "stopped", skip: "skipped", drop: "dropped", admit: "admitted", cancel: "canceled",
  wrap: "wrapped", unwrap: "unwrapped", rewrap: "rewrapped",
}));

/** Returns a phrase such as "sign with web", or with `past` "signed with web". It is absent for an unknown operation without a path. */
export function deedOf(r, past) {
  const template = templateOf(r)
    ?.replace(/^[\w-]+/, (verb) => past ? irregular.get(verb) ?? verb.replace(/e?$/, "ed") : verb);
  return template && joined(template.split(/ \{(\w+)\}/).map((part, i) => {
    const value = i % 2 && (names[part] ? names[part](r) : nameOf(r.fields?.[part]));
    return i % 2 ? value && joined([" ", value]) : part;
  }));
}
