// What the pages of keys and issuers say about keys that are stored in a device, such as an HSM.
import { Command } from "./actions.js";
import { Dialog } from "./controls.js";
import { html } from "./html.js";
import { Text } from "./text.js";

/** @typedef {{ device?: string, device_key?: string }} Stored A key version, or a key of the inventory. */

/** @param {Stored} [version] */
export const storedIn = (version) => version?.device ? `Device ${version.device}, key ${version.device_key}` : "Signet";

/**
 * Returns the column for a table of versions, if any of them is in a device.
 * @param {Stored[]} versions
 */
export const storageColumn = (versions) => !versions.some((v) => v.device) ? {} : {
  "Stored in": (/** @type {Stored} */ v) => html`<${Text} value=${storedIn(v)} />`,
};

/**
 * Goes into each dialog that permanently ends Signet's use of a key.
 * @param {Stored} props
 */
export const RemainsInDevice = ({ device }) => device && html`
  <p>
    Signet doesn't erase keys in the device <b><${Text} value=${device} /></b>, so anyone with the PIN can still use
    ${" "}them. <b>Signet can never adopt them again.</b>
  </p>`;

/** @param {string} device */
export const adoptionFlags = (device) => ["--device", device, "--device-key", "LABEL", "--dry-run"];

/**
 * Takes the place of the dialog that rotates a software key.
 * @param {{ name: string, command: string, needsApproval?: boolean, onClose: () => void }} props
 */
export const RotateDeviceKey = ({ name, command, needsApproval, onClose }) => html`
  <${Dialog} title="Rotate ${name}" onClose=${onClose}>
    <p>Signet can't generate keys in a device. Create the next key with your vendor's tool, and check it:</p>
    <${Command} text=${command} />
    <p>
      ${needsApproval && "Ask the key's approvers to approve the key ID that the command prints. "}
      Then run the command without <code>--dry-run</code> to adopt the key.
    </p>
  <//>`;
