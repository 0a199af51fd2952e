// The digests of a request, and their comparison with the approver's own files.
import { hex } from "../../jose/bytes.js";
import { Problem } from "../../parts/actions.js";
import { useAction } from "../../parts/api.js";
import { Notice, Section, Tag } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { FileButton } from "../../parts/layout.js";
import { Text, listOf } from "../../parts/text.js";

const hashes = new Map([["sha2-256", "SHA-256"], ["sha2-384", "SHA-384"], ["sha2-512", "SHA-512"]]);
const sizeLimit = 1 << 30; // WebCrypto needs the whole file in memory

async function digestsOf(file, algorithms) {
  if (file.size > sizeLimit) throw new Error(`${file.name} is larger than 1 GiB. Compare it with a tool such as sha256sum`);
  const content = await file.arrayBuffer();
  return Promise.all(algorithms.map(async (id) =>
    `${id}:${hex(new Uint8Array(await crypto.subtle.digest(hashes.get(id), content)))}`));
}

export function Digests({ digests }) {
  const [files, setFiles] = useState([]);
  const algorithms = [...new Set(digests.map((digest) => digest.split(":")[0]))];
  const comparable = algorithms.every((id) => hashes.has(id));
  const compare = useAction(async (chosen) => {
    for (const file of chosen) {
      const own = await digestsOf(file, algorithms);
      setFiles((old) => [...old.filter(({ name }) => name !== file.name), { name: file.name, own }]);
    }
  });
  const strays = files.filter(({ own }) => !own.some((digest) => digests.includes(digest))).map(({ name }) => name);
  return html`
    <${Section} title="What will be signed" about=${listOf(algorithms.map((id) => hashes.get(id) ?? id))}>
      <div class="stack">
        <ul class="box items digests" aria-live="polite" aria-busy=${compare.busy}>
          ${digests.map((digest) => {
            const match = files.find(({ own }) => own.includes(digest));
            return html`
              <li>
                <code>${algorithms.length > 1 ? digest : digest.split(":")[1]}</code>
                <${Tag} tone=${match && "good"}>
                  <${Text} value=${match ? `Matches ${match.name}` : files.length ? "No matching file" : "Not compared"} />
                <//>
              </li>`;
          })}
          <li class="drop">
            <span class="spacer muted">
              ${comparable ? "Compare with your own copies. The files stay in your browser."
                : "Your browser can't compute these digests."}
            </span>
            ${comparable && html`<${FileButton} label="Choose files" multiple onChange=${compare.run} />`}
          </li>
        </ul>
        <${Problem} error=${compare.error} />
        ${strays.length > 0 && html`
          <${Notice} tone="bad">No digest in this request matches <${Text} value=${listOf(strays)} />.<//>`}
      </div>
    <//>`;
}
