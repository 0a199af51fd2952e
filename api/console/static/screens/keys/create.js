// The buttons that add a key.
import { Guide, command } from "../../parts/actions.js";
import { Button } from "../../parts/controls.js";
import { Edit } from "../../parts/form.js";
import { html, useState } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { mountFlag } from "../../parts/listing.js";
import { go } from "../../parts/route.js";

export const CreateKey = ({ mount = "transit", look = "primary" }) => html`
  <${Edit} look=${look} kind=${kinds.key} parent=${mount} onDone=${(key) => go("keys", { mount, key })}>Create key<//>`;

export function ImportKey({ mount, look }) {
  const [open, setOpen] = useState(false);
  const step = [
    "Import a key with the CLI, which encrypts the private key before it leaves your machine.",
    command`signet key import NAME key.pem --type ecdsa-p256 ${mountFlag(mount)}`,
  ];
  return html`
    <${Button} kind=${look} onClick=${() => setOpen(true)}>Import<//>
    ${open && html`<${Guide} title="Import a key" steps=${[step]} onClose=${() => setOpen(false)} />`}`;
}
