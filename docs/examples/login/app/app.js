import { Client, Refused } from "./oauth.js";

const $ = (id) => document.getElementById(id);
let client;

// Text from elsewhere is always set as text, never as HTML.
function log(text) {
  $("log").append(Object.assign(document.createElement("li"), { textContent: text }));
}

// run performs an action, and then shows the page for the resulting state.
async function run(action) {
  try {
    await action();
  } catch (error) {
    log(`${error instanceof Refused ? "Refused" : "Failed"}: ${error.message}`);
  }
  if (!client) return;
  $("logged-in").hidden = !client.loggedIn;
  $("logged-out").hidden = client.loggedIn;
  if (!client.loggedIn) $("orders").textContent = "";
}

$("login").onclick = () => run(() => client.login());

$("load").onclick = () => run(async () => {
  const response = await client.fetch("/api/orders");
  $("orders").textContent = response.ok ? await response.text() : "";
});

$("refresh").onclick = () => run(async () => {
  await client.refresh();
  log("Refreshed the tokens");
});

$("logout").onclick = () => run(async () => {
  await client.logout();
  log("Revoked the tokens");
});

run(async () => {
  const config = await (await fetch("/config.json")).json();
  $("account").href = config.accountPage;
  client = await Client.discover({ ...config, redirectUri: `${location.origin}/`, log });
  await client.finishLogin();
  if (client.loggedIn) $("user").textContent = (await client.userInfo()).name;
});
