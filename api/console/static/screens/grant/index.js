// Grant access: creates a policy and a role for a CI job, a Pod, a service, or people.
import { Loaded, Problem, usePermitted } from "../../parts/actions.js";
import { get, path, useAction, useLoad } from "../../parts/api.js";
import { Code } from "../../parts/code.js";
import { Button, Field, Notice } from "../../parts/controls.js";
import { Heading } from "../../parts/frame.js";
import { html, useState } from "../../parts/html.js";
import { Phrase, joined, named, phrase } from "../../parts/phrase.js";
import { href } from "../../parts/route.js";
import { Text, isPlainPath, listOf } from "../../parts/text.js";
import { WarningLines } from "../../parts/warnings.js";
import { code, links } from "../access/shared.js";
import { callers } from "./callers.js";
import { GrantDenied } from "./denied.js";
import { Granted } from "./done.js";
import { grantedOf, pickOf, targetID, targetName } from "./permissions.js";
import { Picker } from "./picker.js";
import { applyFileOf, carryOut, faultOf, planOf } from "./plan.js";
import { linkedTarget, loadTargets } from "./targets.js";
import { CallerFields, ExistingPolicy, tidied, withDefaults } from "./who.js";

const lifetimes = [["10m", "10 minutes"], ["30m", "30 minutes"], ["1h", "1 hour"], ["8h", "8 hours"]];

function summaryOf(form, picks) {
  const deeds = picks.filter((pick) => pick.allowed.length).map((pick, i) =>
    phrase`${i ? ", and to " : ""}${listOf(grantedOf(pick).map(({ words }) => words))} ${named(targetName(pick))}`);
  const who = callers[form.caller].who(form);
  const policy = form.policy && phrase`get the policy ${named(form.policy)}`;
  if (!deeds.length) return policy ? phrase`${who} will ${policy}.` : "Choose a key or a profile.";
  return phrase`${who} will be able to ${joined(deeds)}.${policy && phrase` They will also ${policy}.`}`;
}

function Inherited({ application }) {
  const at = path`identity/applications/${application}`;
  const { data, busy } = usePermitted([at, "read"], (signal) => get(at, {}, signal));
  const policies = data ? links(data.policies, "policies") : busy ? "loading" : "unknown, because they couldn't be read";
  return html`
    <p>
      <b>The role also inherits the policies of the application ${code(application)}:</b> ${policies}.
      ${" "}The application's existing roles and tokens don't get the new access.
    </p>`;
}

function Summary({ form, picks }) {
  const allowed = picks.flatMap((pick) => pick.allowed);
  return html`
    <div class="notice"><div class="stack">
      <p><${Phrase} value=${summaryOf(form, picks)} /></p>
      ${form.caller === "service" && form.application && html`<${Inherited} application=${form.application} />`}
      ${(allowed.length > 0 || form.policy) && html`
        <p>
          ${allowed.includes("sign") && "Signing includes requesting approvals and reading the key's requests. "}
          Each token also has the ${links(["default"], "policies")} policy, and expires
          ${" "}at most ${new Map(lifetimes).get(form.ttl)} after the login.
        </p>`}
      ${form.newMethod && html`
        <p>Signet will also create the auth method ${code(form.mount)}, which trusts ${code(form.url)}.</p>`}
    </div></div>`;
}

function Flow({ targets, partial, initial, methods }) {
  const [typed, setTyped] = useState({});
  const [picks, setPicks] = useState(initial);
  const [written] = useState(new Map());
  const values = withDefaults(typed, methods), form = tidied(values), plan = planOf(form, picks);
  const submit = useAction(async () => {
    const fault = faultOf(form, picks);
    if (fault) throw new Error(fault);
    await carryOut(plan, written);
    return { form, plan, role: plan.at(-1), target: picks[0] };
  });
  // A change returns the dependent fields to their defaults.
  const field = (name, ...dependents) => ({
    required: true, value: values[name],
    onChange: (value) =>
      setTyped((old) => ({ ...old, ...Object.fromEntries(dependents.map((one) => [one])), [name]: value })),
  });
  const saved = [...written.values()], warnings = saved.flatMap((write) => write.warnings);
  const forPeople = form.caller === "people";
  const creates = plan.some(({ type }) => type === "policy") ? "policy and role" : "role";
  const file = `${isPlainPath(form.name) ? form.name : "access"}.hcl`;
  return html`
    <div class="columns grant">
      ${submit.data ? html`<${Granted} ...${submit.data} warnings=${warnings} />` : html`
        <form class="flow" onSubmit=${submit.run}>
          <section><h2>Who needs access?</h2><${CallerFields} form=${form} field=${field} methods=${methods} /></section>
          <section>
            <h2>What can ${forPeople ? "they" : "it"} use?</h2>
            <${Picker} ...${{ targets, partial, picks }} onChange=${setPicks} />
            ${forPeople && html`<${ExistingPolicy} field=${field} />`}
          </section>
          <section>
            <h2>Name and review</h2>
            <div class="fields">
              <${Field} label="Name of the ${creates}" ...${field("name")} />
              <${Field} label="Token lifetime" options=${lifetimes} ...${field("ttl")}
                hint=${picks.some((pick) => pick.info?.approval_rule) && "Allow enough time to wait for an approval."} />
            </div>
            <${Summary} form=${form} picks=${picks} />
          </section>
          <footer>
            <${Problem} error=${submit.error} />
            ${submit.error && saved.length > 0 && html`
              <${Notice} tone="warn">
                Already saved: <${Text} value=${listOf(saved.map(({ type, label }) => `${type} ${label}`))} />.
                ${" "}Fix the problem and submit again to finish.<${WarningLines} texts=${warnings} />
              <//>`}
            <div class="row">
              <${Button} type="submit" kind="primary large" aria-disabled=${!!submit.busy}>Create ${creates}<//>
              <a class="button large quiet" href=${href("access")}>Cancel</a>
            </div>
          </footer>
        </form>`}
      <${Code} head="Apply file" text=${applyFileOf(submit.data?.plan ?? plan)} file=${file}>
        This file makes the same changes. Keep it in Git, and run<br /><code>signet apply -f ${file}</code>
      <//>
    </div>`;
}

async function loadChoices(params, signal) {
  const [{ targets, partial },
    linked] = await Promise.all([loadTargets(signal), linkedTarget(Object.fromEntries(params), signal)]);
  if (!linked) return { targets, partial, initial: [] };
  const others = targets.filter((target) => targetID(target) !== targetID(linked));
  return { targets: [linked, ...others], partial, initial: [pickOf(linked)] };
}

function NewCaller({ params }) {
  const methods = usePermitted(["sys/auth", "read"], (signal) => get("sys/auth", {}, signal), [String(params)]);
  const choices = useLoad((signal) => loadChoices(params, signal), [String(params)], { once: true });
  return html`
    <${Loaded} from=${methods.busy ? {} : choices}>${(data) => html`<${Flow} ...${data} methods=${methods.data} />`}<//>`;
}

export default function Grant({ params, session }) {
  const requestID = params.get("request_id");
  return html`
    <${Heading} title="Grant access" crumb=${["Access", href("access")]} />
    ${requestID ? html`<${GrantDenied} requestID=${requestID} session=${session} />`
      : html`<${NewCaller} params=${params} />`}`;
}
