// "Use with": code that uses a key, for the tools that fit its type. Each tool returns [lines, note], or nothing.
import { Code } from "../../parts/code.js";
import { Button, Section } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { traitsOf } from "../../parts/kinds.js";
import { mountFlag } from "../../parts/listing.js";
import { serverAddress } from "../../parts/route.js";
import { isPlainPath } from "../../parts/text.js";
import { verbsOf } from "./describe.js";

const pkcs11Module = "/usr/lib/signet/libsignet-pkcs11.so";

const cli = ({ address, name, flags, ask, verb, file, key }) => [[
  `export SIGNET_ADDR="${address}"`,
  `signet ${verb} ${name} ${file}${flags}${ask}${key.derived ? " --context tenant-1" : ""} ` +
    { sign: "> app.sig", verify: "--signature-file app.sig", encrypt: "> data.enc", hmac: "> data.hmac" }[verb],
], "Log in first with signet login, or set SIGNET_TOKEN."];

function curl({ address, mount, name, verb, file, prehashed }) {
  const field = verb === "encrypt" ? "plaintext" : "input";
  return [[
    `${prehashed ? `openssl dgst -sha256 -binary ${file} | openssl base64 -A` : `openssl base64 -A -in ${file}`} |`,
    `  sed 's/.*/{"${field}": "&"${prehashed ? ', "prehashed": true' : ""}}/' |`,
    `  curl -sS --fail-with-body -H "X-Vault-Token: $SIGNET_TOKEN" -d @- \\`,
    `    "${address}/v1/${mount}/${verb}/${name}"`,
  ], prehashed ? "Only the digest is sent." : "The whole file is sent."];
}

function python({ address, mount, name, verb, file, prehashed }) {
  const [method, result] = {
    sign: ["sign_data", "signature"], encrypt: ["encrypt_data", "ciphertext"], hmac: ["generate_hmac", "hmac"],
  }[verb];
  const content = `open("${file}", "rb").read()`;
  return [[
    `import base64, ${prehashed ? "hashlib, " : ""}os, hvac`,
    `client = hvac.Client("${address}", os.environ["SIGNET_TOKEN"])`,
    `data = ${prehashed ? `hashlib.sha256(${content}).digest()` : content}`,
    `response = client.secrets.transit.${method}(`,
    `    "${name}", base64.b64encode(data).decode(),${prehashed ? " prehashed=True," : ""}`,
    ...mount === "transit" ? [] : [`    mount_point="${mount}",`],
    ")",
    `print(response["data"]["${result}"])`,
  ], "Install the hvac package first."];
}

const cosign = ({ address, mount, name, file, key }) => key.type === "ecdsa-p256" && [[
  `export VAULT_ADDR="${address}" VAULT_TOKEN="$SIGNET_TOKEN"`,
  ...mount === "transit" ? [] : [`export TRANSIT_SECRET_ENGINE_PATH=${mount}`],
  "cosign signing-config create --out signing.json",
  "cosign trusted-root create --out trust.json",
  `cosign sign-blob --key hashivault://${name} \\`,
  "  --signing-config signing.json --trusted-root trust.json \\",
  `  --bundle app.sigstore.json ${file}`,
], "Nothing goes to a public transparency log."];

const git = ({ address, name, flags, ask, family }) => ["ecdsa", "ed25519", "rsa"].includes(family) && [[
  `export SIGNET_ADDR="${address}"`,
  "git config gpg.format ssh",
  `git config user.signingKey "key::$(signet key read ${name}${flags} --ssh)"`,
  `signet agent --key ${name}${flags}${ask} -- git tag -s v1.0.0 -m "Release 1.0.0"`,
], "The agent stands in for ssh-agent."];

const pkcs11 = ({ address, name, flags, ask, file, family, prehashed }) => prehashed && [[
  `export SIGNET_ADDR="${address}"`,
  `openssl dgst -sha256 -binary ${file} > app.digest`,
  `signet agent --key ${name}${flags}${ask} -- \\`,
  `  pkcs11-tool --module ${pkcs11Module} --sign \\`,
  family === "rsa" ? "    --mechanism RSA-PKCS-PSS --hash-algorithm SHA256 --mgf MGF1-SHA256 \\"
    : "    --mechanism ECDSA --signature-format openssl \\",
  "    --input-file app.digest --output-file app.sig",
], `In other tools, use the URI pkcs11:token=${name}.`];

function snippetsOf(key, mount) {
  const address = serverAddress();
  const verb = key.keys[key.default_version]?.public_only && key.supports_signing ? "verify" : verbsOf(key)[0];
  if (!isPlainPath(`${mount}/${key.name}`) || /[^\w.:/[\]~%-]/.test(address)) return []; // nothing below is escaped
  const { family } = traitsOf(key);
  const facts = {
    key, address, mount, verb, name: key.name, flags: ["", ...mountFlag(mount)].join(" "),
    file: key.supports_signing ? "app.tar.gz" : "data.txt", family, prehashed: ["ecdsa", "rsa"].includes(family),
    ask: key.approval_rule && verb === "sign" ? ' --ask "Release 1.0.0"' : "",
  };
  const tools = {
    CLI: cli, ...!key.derived && verb !== "verify" && { curl, Python: python, cosign, git, "PKCS #11": pkcs11 },
  };
  return Object.entries(tools).map(([label, write]) => [label, write(facts)]).filter(([, snippet]) => snippet);
}

export function UseWith({ info: key, mount }) {
  const [chosen, choose] = useState("CLI");
  const snippets = new Map(snippetsOf(key, mount)), [lines, note] = snippets.get(chosen) ?? [];
  const tabs = [...snippets.keys()].map((label) => html`
    <${Button} kind="link" aria-pressed=${label === chosen} onClick=${() => choose(label)}>${label}<//>`);
  return lines && html`
    <${Section} title="Use with">
      <${Code} head=${tabs} text=${lines.join("\n") + "\n"}>
        ${note}${key.approval_rule && (lines.some((line) => line.includes(" --ask "))
          ? " The command waits until its request is approved."
          : " This key needs approval, so run this in a script under signet agent --ask.")}
      <//>
    <//>`;
}
