// The first steps in a cluster without keys.
import { command } from "../../parts/actions.js";
import { Code } from "../../parts/code.js";
import { html } from "../../parts/html.js";
import { href, serverAddress } from "../../parts/route.js";
import { CreateKey, ImportKey } from "../keys/create.js";

const commands = () => `${command`export SIGNET_ADDR=${serverAddress()}`}
signet login
signet key create release --type ecdsa-p256
signet sign release app.tar.gz > app.sig
`;

export const Welcome = () => html`
  <section class="welcome">
    <div>
      <h2>Create your first key</h2>
      <p class="muted">
        A key signs releases or encrypts data, and its secret never leaves Signet.
        ${" "}To issue JWTs for your apps, start with an issuer instead.
      </p>
      <div class="row">
        <${CreateKey} look="primary large" />
        <a class="button large" href=${href("issuers")}>Create issuer</a>
        <${ImportKey} look="large quiet" />
      </div>
    </div>
    <${Code} head="Or use the CLI" text=${commands()} />
    <ol class="steps">
      <li aria-current="step"><b>Create a key or an issuer</b>Choose what Signet signs or encrypts.</li>
      <li><b>Grant access</b>Let a CI job, Pod, or service use it.</li>
      <li><b>Send a request</b>Copy a snippet for curl, Python, or cosign.</li>
    </ol>
  </section>`;
