// The buttons that add a key.
import { Guide, command, useRights } from "../../parts/actions.js";
import { Button } from "../../parts/controls.js";
import { Edit } from "../../parts/form.js";
import { html, useState } from "../../parts/html.js";
import * as kinds from "../../parts/kinds.js";
import { mountFlag } from "../../parts/listing.js";
import { go } from "../../parts/route.js";

export const CreateKey = ({ mount = "transit", look = "primary" }) => html`
  <${Edit} look=${look} kind=${kinds.key} parent=${mount} onDone=${(key) => go("keys", { mount, key })}>Create key<//>`;

/**
 * Create key is the primary button only for a caller who can use any name. Others still get it, because their policy
 * may allow some names.
 */
export function AddKey({ mount }) {
  const anyKey = kinds.key.at(mount, "new-key"), lacks = useRights([anyKey]);
  const allowed = lacks.known && !(lacks(anyKey, "create") && lacks(anyKey, "update"));
  return html`
    ${allowed && html`<${ImportKey} mount=${mount} />`}
    <${CreateKey} mount=${mount} look=${allowed ? "primary" : "quiet"} />`;
}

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
