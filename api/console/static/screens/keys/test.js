// Signing, verifying, encrypting and decrypting with a transit key.
import { base64, fromBase64, fromUTF8, utf8 } from "../../jose/bytes.js";
import { Action, Command, Problem, command } from "../../parts/actions.js";
import { path, request, useAction } from "../../parts/api.js";
import { Checkbox, Dialog, Field, Notice, Segments } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { mountFlag } from "../../parts/listing.js";
import { Copyable } from "../../parts/settings.js";
import { Text, capital } from "../../parts/text.js";

const labels = { message: "Message", signature: "Signature", hmac: "HMAC", ciphertext: "Ciphertext" };

/** Returns what a key can do. Each operation `takes` fields, and `gives` a member of the answer, which fills the field of that name. */
export function operationsOf(key) {
  const proof = key.supports_signing ? "signature" : "hmac";
  return {
    ...key.supports_signing && { sign: { label: "Sign", takes: ["message"], gives: proof } },
    ...key.type === "hmac" && { hmac: { label: "Make an HMAC", takes: ["message"], gives: proof } },
    ...(key.supports_signing || key.type === "hmac") && { verify: { label: "Verify", takes: ["message", proof] } },
    ...key.supports_encryption && { encrypt: { label: "Encrypt", takes: ["message"], gives: "ciphertext" } },
    ...key.supports_decryption && { decrypt: { label: "Decrypt", takes: ["ciphertext"] } },
  };
}

export const operationPath = (mount, verb, name) => path`${mount.split("/")}/${verb}/${name}`;

export function TestKey({ info: key, mount, lacks, onClose }) {
  const operations = operationsOf(key);
  const [verb, setVerb] = useState(Object.keys(operations)[0]);
  const [form, setForm] = useState({ message: "", signature: "", hmac: "", ciphertext: "", context: "", encoded: false });
  const { label, takes, gives } = operations[verb], at = operationPath(mount, verb, key.name);
  const body = Object.fromEntries(takes.map((name) => name !== "message" ? [name, form[name].trim()]
    : [verb === "encrypt" ? "plaintext" : "input",
      form.encoded ? form.message.replace(/\s/g, "") : base64(utf8(form.message))]));
  if (key.derived) body.context = base64(utf8(form.context));
  const question = JSON.stringify([verb, body]);
  const action = useAction(async () => {
    const answer = await request("POST", at, { body, ownWarnings: true }).catch((error) => ({ error }));
    if (gives && answer.data) setForm((old) => ({ ...old, [gives]: answer.data[gives] }));
    return { ...answer, question };
  });
  // Any change withdraws the result.
  const { data, warnings, error } = action.data?.question === question ? action.data : {};
  const field = (name) => ({ value: form[name], onChange: (value) => setForm((old) => ({ ...old, [name]: value })) });
  const flags = [...verb === "verify" ? [`--${takes[1]}-file`, takes[1] + ".txt"] : [],
    ...key.derived ? ["--context", form.context] : [], ...mountFlag(mount)];
  const scheme = /sign|verify/.test(verb) && { ecd: "SHA-256, in ASN.1.", rsa: "SHA-256, with PSS." }[key.type.slice(0, 3)];
  return html`
    <${Dialog} title="Test ${key.name}" onClose=${onClose}>
      <${Segments} label="Operation"
        options=${Object.fromEntries(Object.entries(operations).map(([id, one]) => [id, one.label]))} value=${verb}
        onChange=${setVerb} />
      <form class="stack" onSubmit=${action.run}>
        ${takes.map((name) => name === "message" ? html`
          <${Field} key=${name} label="Message" rows="3" mono ...${field(name)}
            hint=${!form.encoded && "Sent as UTF-8, exactly as typed. A file usually ends with a line break."} />
          <${Checkbox} label="The message is in base64" ...${field("encoded")} />`
          : html`<${Field} key=${name} label=${labels[name]} rows="3" mono placeholder="vault:v1:…" ...${field(name)} />`)}
        ${key.derived && html`
          <${Field} label="Context" mono ...${field("context")} hint="The text from which the key is derived." />`}
        <div class="row">
          <${Action} type="submit" kind="primary" lacks=${lacks(at, "update")} aria-disabled=${!!action.busy}>
            ${label} with this key
          <//>
          ${scheme && html`<span class="small muted">${scheme}</span>`}
        </div>
        <${Problem} error=${error} />
        ${data && html`<${Result} verb=${verb} data=${data} proof=${takes[1]} gives=${gives} />`}
        ${warnings?.map((text) => html`<${Notice} tone="warn"><${Text} value=${capital(text)} fold=${1000} /><//>`)}
        <${Command} text=${command`signet ${verb} ${key.name} FILE ${flags}`} />
      </form>
    <//>`;
}

function Result({ verb, data, proof, gives }) {
  if (verb === "verify") {
    const what = proof === "hmac" ? "HMAC" : proof;
    return data.valid ? html`<${Notice} tone="good"><b>The ${what} is valid.</b> This key made it for this message.<//>`
      : html`<${Notice}
        tone="bad"><b>The ${what} is not valid.</b> The message differs, or it was made with another key or other options.<//>`;
  }
  const text = gives ? data[gives] : fromUTF8(fromBase64(data.plaintext), true);
  const title = labels[gives] ?? (text === undefined ? "Plaintext, in base64 because it isn't text" : "Plaintext");
  return html`<${Notice}><${Copyable} title=${title} text=${text ?? data.plaintext} none="It is empty." /><//>`;
}
