// The document at /ui/, with every screen that talks to the node. It picks the screen by the URL's
// fragment, the node's state and the session.
import { Problem } from "./parts/actions.js";
import { health, useAction, useLoad } from "./parts/api.js";
import { Notice } from "./parts/controls.js";
import { Frame, Heading, Reload } from "./parts/frame.js";
import { html, start, useEffect, useLayoutEffect, useRef, useState } from "./parts/html.js";
import { go, useRoute } from "./parts/route.js";
import { logOut, useRenewal } from "./parts/session.js";
import { finishSignOn, takeAnswer } from "./parts/signon.js";
import { takeOver, useStored } from "./parts/storage.js";
import { Text } from "./parts/text.js";
import { PageWarnings } from "./parts/warnings.js";
import { ApprovalsBadge, ClusterBadge } from "./screens/badges.js";
import { SealWithoutLogin } from "./screens/cluster/seal.js";
import { Login } from "./screens/login.js";

// Each module's default export is a component. It gets `params` (the fragment's), `node` (the result of
// useLoad for sys/health), `session`, and `handedOver` ({ text } that the Tokens document left).
const screens = {
  overview: () => import("./screens/overview/index.js"),
  keys: () => import("./screens/keys/index.js"),
  grant: () => import("./screens/grant/index.js"),
  approvals: () => import("./screens/approvals/index.js"),
  tokens: () => import("./screens/server/index.js"),
  issuers: () => import("./screens/issuers/index.js"),
  audit: () => import("./screens/audit/index.js"),
  cluster: () => import("./screens/cluster/index.js"),
  access: () => import("./screens/access/index.js"),
  unseal: () => import("./screens/cluster/unseal.js"),
};

const handedOver = { text: takeOver() }; // taken at once, so that it does not stay in storage during a login
const answer = takeAnswer();

function Screen({ name, ...props }) {
  const [module, setModule] = useState();
  useEffect(() => void screens[name]().then(setModule, (error) => setModule({ error })), []);
  if (module?.error) {
    return html`
      <${Heading} title="This screen did not load" />
      <${Notice} tone="warn">The node is unreachable, or now runs another release. <${Reload} /><//>`;
  }
  return module ? html`<${module.default} ...${props} />` : html`<p class="muted" aria-busy="true">Loading…</p>`;
}

function Where({ node: { data, error } }) {
  const fault = error ? "unreachable" : !data?.initialized ? "not initialized" : data.sealed ? "sealed"
    : data.reason && "not ready";
  const name = data?.node_id ? `Node ${data.node_id}` : "This node";
  return (data || error) && html`<p class="where ${fault ? "bad" : ""}">${name}: ${fault || "ready"}</p>`;
}

function App() {
  const { screen, params } = useRoute();
  const session = useStored("session");
  const node = useLoad(health, []);
  const left = useRef(); // a renewal in another tab can store the closed session once more
  const leave = useAction(() => (left.current = session.accessor, logOut()).then(() => session.own ? "signed-off" : "out"));
  const signOn = useAction(() => finishSignOn(answer));
  const hadSession = useRef(false);
  hadSession.current ||= !!session;
  useRenewal();
  useEffect(() => void (session && session.accessor !== left.current && leave.reset(), signOn.error && signOn.reset()),
    [session?.accessor]);
  useLayoutEffect(() => void (answer && signOn.run()), []);

  const known = Object.hasOwn(screens, screen) && screen !== "unseal";
  const sealed = node.data && (node.data.sealed || !node.data.initialized);
  const wasSealed = useRef(false);
  wasSealed.current ||= !!sealed;
  const answered = node.data || node.error;
  useLayoutEffect(() => { // a later redirect could undo the user's next navigation
    if (known || !answered) return;
    if (session || sealed) go(sealed ? "cluster" : "overview", {}, { replace: true });
    else if (screen !== "login") go("login", {}, { replace: true });
  }, [screen, !answered, !session, sealed]);
  const name = sealed ? "unseal" : session && known ? screen : "";
  const previous = useRef();
  useEffect(() => { // as after loading a page, reading starts at the top of a new screen
    if (previous.current !== undefined) document.querySelector("main").focus({ preventScroll: true }), scrollTo(0, 0);
    if (answered) previous.current = name;
  }, [name, !answered]);
  const badges = session && node.data && !node.error && !node.data.reason && {
    approvals: html`<${ApprovalsBadge} key=${session.accessor} />`,
    cluster: html`<${ClusterBadge} key=${session.accessor} />`,
  };

  return html`
    <${Frame} section=${sealed ? "cluster" : screen === "grant" ? "access" : screen} cluster=${node.data?.cluster_name}
      where=${html`<${Where} node=${node} />`} badges=${badges} onLogOut=${leave.run}>
      <${PageWarnings} session=${session} />
      ${session && leave.error && html`<p class="lead">You are still logged in.</p><${Problem} error=${leave.error} />`}
      ${!name && node.data?.why && html`
        <${Notice} tone="warn">This node is not ready: <${Text} value=${node.data.why} fold=${1000} /><//>
        ${isSecureContext && html`<${SealWithoutLogin} node=${node} />`}`}
      ${!name && wasSealed.current && node.data && !node.data.reason && html`
        <${Notice} tone="good">This node is unsealed and ready.<//>`}
      ${!answered ? html`<p class="muted" aria-busy="true">Loading…</p>`
        : signOn.busy ? html`<p class="muted" aria-busy="true">Logging in…</p>`
        : name ? html`
          <${Screen} key=${name + session?.accessor} name=${name} params=${params} node=${node} session=${session}
            handedOver=${handedOver} />`
        : !session && (known || screen === "login") && html`
          <${Login} ended=${leave.data ?? (hadSession.current && !signOn.error && "expired")} signOn=${signOn} />`}
    <//>`;
}

start(App);
