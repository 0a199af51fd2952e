// The snippets with which a caller logs in after a grant. Each machine ends up with a token in SIGNET_TOKEN.
import { redirectURIs } from "./callers.js";

/** @typedef {Record<string, string>} Form */
/** @typedef {{ head: string, lines: string[], note: string }} Snippet */

const quoted = JSON.stringify;
const secretsDirectory = "/var/run/secrets/signet";
const tokenNote = "Tools such as curl, Python, and cosign use SIGNET_TOKEN. Log in again when the token expires.";

/** @param {string} text */
const shellWord = (text) => /^[\w./:@-]+$/.test(text) ? text : `'${text.replaceAll("'", `'"'"'`)}'`;

/**
 * The export is a separate command, because it would hide the exit code of a failed login.
 * @param {string} method
 */
const login = (method) => [
  `SIGNET_TOKEN=$(signet login --method ${method} --no-store --field client_token)`,
  "export SIGNET_TOKEN",
];

/** @param {Form} form */
const settingsOf = ({ address, mount, name }) =>
  ({ SIGNET_ADDR: address, SIGNET_AUTH_MOUNT: mount, SIGNET_ROLE: name });

/** @param {Form} form */
const variablesOf = (form) => Object.entries(settingsOf(form)).map(([name, value]) => `  ${name}: ${quoted(value)}`);

/** @param {Form} form */
const github = (form) => [
  "permissions:",
  "  contents: read",
  "  id-token: write",
  "env:",
  ...variablesOf(form),
  "steps:",
  "  - run: |",
  '      export SIGNET_JWT_FILE="$RUNNER_TEMP/id-token"',
  '      curl -fsS -o "$SIGNET_JWT_FILE" \\',
  '        -H "Authorization: Bearer $ACTIONS_ID_TOKEN_REQUEST_TOKEN" \\',
  `        "$ACTIONS_ID_TOKEN_REQUEST_URL&audience=${encodeURIComponent(form.audience)}"`,
  ...login("jwt").map((line) => "      " + line),
  '      echo "::add-mask::$SIGNET_TOKEN"',
  "      # Add your commands here, in the same step.",
];

/** @param {Form} form */
const gitlab = (form) => [
  "id_tokens:",
  "  SIGNET_JWT:",
  `    aud: ${quoted(form.audience)}`,
  "variables:",
  ...variablesOf(form),
  "script:",
  ...login("jwt").map((line) => "  - " + line),
  "  # Add your commands here.",
];

/**
 * A role can have a pattern, but a Pod needs a name.
 * @param {string} pattern
 */
const nameFor = (pattern) => pattern.includes("*") ? `NAME # must match ${pattern}` : quoted(pattern);

/** @param {Form} form */
function pod(form) {
  const settings = {
    ...settingsOf(form),
    SIGNET_AUTH_METHOD: "kubernetes",
    SIGNET_JWT_FILE: `${secretsDirectory}/token`,
  };
  return [
    "metadata:",
    `  namespace: ${nameFor(form.namespace)}`,
    "spec:",
    `  serviceAccountName: ${nameFor(form.account)}`,
    "  containers:",
    "    - name: app # your container",
    "      env:",
    ...Object.entries(settings).map(([name, value]) => `        - {name: ${name}, value: ${quoted(value)}}`),
    "      volumeMounts:",
    `        - {name: signet, mountPath: ${secretsDirectory}}`,
    "  volumes:",
    "    - name: signet",
    "      projected:",
    "        sources:",
    `          - serviceAccountToken: {path: token, audience: ${quoted(form.audience)}}`,
  ];
}

/** @param {Form} form */
const service = ({ address, mount }) => [
  `export SIGNET_ADDR=${shellWord(address)}`,
  ...mount === "approle" ? [] : [`export SIGNET_AUTH_MOUNT=${shellWord(mount)}`],
  'export SIGNET_ROLE_ID_FILE="$PWD/role-id"',
  'export SIGNET_SECRET_ID_FILE="$PWD/secret-id"',
];

/** @param {Form} form */
const person = ({ address, mount, name }) => [
  `export SIGNET_ADDR=${shellWord(address)}`,
  `signet login --method oidc --mount ${shellWord(mount)} --role ${shellWord(name)}`,
];

/**
 * @param {Form} form The form's values, and the server's `address`.
 * @returns {Snippet[]}
 */
export function setupOf(form) {
  if (form.caller === "service") {
    const note = "Save the two IDs in these files, and run chmod 600 secret-id. With these variables, signet logs " +
      "in by itself. The IDs keep working after you log out.";
    return [
      { head: "Add to your service's environment", lines: service(form), note },
      { head: "Get a token for other tools", lines: login("approle"), note: tokenNote },
    ];
  }
  if (form.caller === "people") {
    const note = `On the login page of the console, enter ${form.name} as the role. A login has only the ` +
      "policies of the role that it names.";
    return [
      { head: "Log in from a terminal", lines: person(form), note },
      { head: "Redirect URIs", lines: redirectURIs(form.mount), note: "Signet's client at the provider needs both." },
    ];
  }
  if (form.caller === "pod") {
    return [
      { head: "Add to your Pod", lines: pod(form), note: "With these variables, signet logs in by itself." },
      { head: "Get a token for other tools", lines: login("kubernetes"), note: tokenNote },
    ];
  }
  const job = form.platform === "gitlab" ? gitlab : github;
  return [{ head: "Add to your job", lines: job(form), note: tokenNote }];
}
