// Shortens the wait for a page's first verdict.
import { findTokens } from "../../jose/find.js";
import { decode } from "../../jose/token.js";
import { verify } from "../../jose/verify.js";
import { html, render } from "../../parts/html.js";
import { example, sample } from "./draft.js";
import { judge } from "./judge.js";
import { Verdict } from "./verdict.js";

/**
 * Checks and lays out a sample, so that the browser compiles the code and loads the fonts before the
 * user's paste. The sample is removed in the same task, so it is never painted or announced.
 */
export async function warmUp() {
  const signed = await sample("ES256");
  const token = decode(findTokens(signed.token)[0].token), now = Date.now() / 1000;
  const verdict = judge(token, await verify(token, { key: signed.verifier?.jwks }), example, now);
  if (document.querySelector("[data-check]")) return; // the user was quicker
  const stage = document.body.appendChild(document.createElement("div"));
  try {
    render(html`<${Verdict} ...${verdict} />`, stage);
    stage.getBoundingClientRect();
  } finally {
    render(null, stage);
    stage.remove();
  }
}
