// Decides what needs attention. A need is { urgency, title, text } with an optional node id, command, configuration and link.
import { command } from "../../parts/actions.js";
import { named, phrase } from "../../parts/phrase.js";
import { href } from "../../parts/route.js";
import { capital, count, listOf } from "../../parts/text.js";
import { relative } from "../../parts/time.js";
import { alarmOf, alarmTexts, findingAlarms, isCheckpointOld, openFindings, problemText, silentWitnesses } from "../audit/trees.js";
import { atThisNode } from "./load.js";
import { lagOf, longLag } from "./state.js";

export const [NOW, SOON, NOTE] = [0, 1, 2];
export const clockLimit = 5000, clockWarning = 2000; // milliseconds
export const lowDisk = 2 ** 31; // the default of the alarm disk_low

export const backupSchedule = 'snapshots {\n  directory = "/var/backups/signet"\n  every     = "6h"\n  keep      = 28\n}';

const need = (urgency, title, text, more) => ({ urgency, title, text, ...more });

export function bytes(n) {
  const power = Math.min(4, Math.floor(Math.log2(n || 1) / 10));
  return `${+(n / 1024 ** power).toFixed(1)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** Returns the URL of a node's console, unless its address is neither HTTP nor HTTPS. */
export const consoleOf = ({ api_address: address }) =>
  /^https?:\/\/[^\s?#@]+$/i.test(address) ? address.replace(/\/*$/, "/ui/#/cluster") : undefined;

function* ofServer(s, servers, seal) {
  const id = s.node_id, offset = Math.abs(s.clock_offset_ms), lag = lagOf(s, servers);
  const link = (text) => consoleOf(s) && { text, href: consoleOf(s) };
  const address = command`SIGNET_ADDR=${s.api_address || "NODE_URL"}`;
  const problem = s.error ? `Error: ${s.error}. ` : "";
  if (!s.reachable) {
    return yield need(NOW, phrase`${named(id)} is unreachable.`,
      problem + "Check its process and its cluster port. If its data is lost and it has a standing join token, start it with an empty data directory, " +
      "and it rejoins by itself. Only without such a token, run “signet operator raft remove” and add another node.",
      { command: `${address} signet status` });
  }
  if (s.sealed) {
    const since = s.sealed_since
      ? `It was started or sealed ${relative(s.sealed_since)}, and has ${s.unseal_progress} of ${seal?.t ?? "the"} shares. ` : "";
    yield need(NOW, phrase`${named(id)} is sealed.`, since + "It keeps the log, but rejects requests.",
      { link: link(`Unseal ${id} at its console`), command: `${address} signet operator unseal` });
  } else if (!s.serving && s.healthy && !(offset > clockLimit)) {
    yield need(NOW, phrase`${named(id)} is not ready.`, s.error ? `${capital(s.error)}.`
      : "It has no lease. If that lasts, its console says why.", { link: link(`Open ${id}`) });
  }
  if (!s.healthy) {
    yield need(NOW, phrase`${named(id)} cannot write to its disk.`, "Free or repair its audit and data disks.");
  }
  if (offset > clockWarning) {
    yield need(offset > clockLimit ? NOW : SOON,
      phrase`The clock of ${named(id)} is ${(offset / 1000).toFixed(1)} s ${s.clock_offset_ms > 0 ? "ahead" : "behind"}.`,
      "Beyond 5 s a node rejects requests. Check its time synchronization.");
  }
  if (s.audit_free_bytes < lowDisk) {
    yield need(SOON, phrase`The audit disk of ${named(id)} has ${bytes(s.audit_free_bytes)} left.`,
      "When it is full, the node rejects requests. Add space, or lower keep_size.");
  }
  if (lag > longLag) {
    yield need(SOON, phrase`${named(id)} is ${count(lag, "entry", "entries")} behind.`,
      "If it does not catch up, check its disk and network.");
  }
}

function* ofServers({ servers = [], failure_tolerance: spare }, seal) {
  for (const s of servers) for (const found of ofServer(s, servers, seal)) yield { ...found, node: s.node_id };
  if (spare === 0) {
    const few = servers.filter((s) => s.voter).length < 3;
    yield need(servers.length > 1 ? SOON : NOTE, "No failure tolerance.",
      `If a voter fails, the cluster stops. ${few ? "Run three voters." : "Restart none until the others are back."}`);
  }
  const versions = [...new Set(servers.flatMap((s) => s.version || []))];
  if (versions.length > 1) {
    yield need(SOON, `The nodes run releases ${listOf(versions)}.`,
      "Finish the upgrade, one node at a time and the leader last.");
  }
}

function* ofBackups({ status, leader, failures, current_at, too_large, unsaved_key_version_count, unsaved_key_versions }) {
  const save = { command: "signet operator snapshot save signet.snapshot" };
  const meanwhile = "This command saves one meanwhile, but does not fix the schedule.";
  if (status === "failing") {
    const { error } = failures.find((f) => f.node_id === leader);
    yield need(NOW, phrase`Backups fail on ${named(leader)}.`,
      `${error}. Fix that; it tries again within a minute. ${meanwhile}`, { node: leader, ...save });
  }
  if (status === "not_scheduled") { // as in every new cluster, and where another program saves the backups
    yield need(NOTE, "No backups are scheduled.",
      "To have the leader write them, add this to each voter's configuration file, and restart the nodes one at a time.",
      { configuration: backupSchedule });
  }
  if (status === "missing") {
    yield need(SOON, "No scheduled backup exists.",
      phrase`Check the backup directory of ${named(leader)}. ${meanwhile}`, save);
  }
  if (status === "overdue") {
    yield need(NOW, "Backups are overdue.",
      phrase`The last was current ${relative(current_at)}. Check the server log of ${named(leader)}. ${meanwhile}`, save);
  }
  if (unsaved_key_version_count) {
    const names = unsaved_key_versions.map((v) =>
      `${v.issuer ? `issuer ${v.issuer}` : `${v.mount}/${v.name}`} version ${v.version}`);
    const more = unsaved_key_version_count - names.length;
    if (more) names.push(`${more} more`);

    yield need(SOON, `${count(unsaved_key_version_count, "key version isn't", "key versions aren't")} backed up yet.`,
      `The newest backup lacks ${listOf(names)}. The leader tries to save a backup within a minute.`, save);
  }
  if (too_large) {
    yield need(NOTE, "The last backup is too large for a running cluster.",
      "It can be restored only into an empty data directory.");
  }
}

// Each of these needs names the alarm that it stands for.
function* ofLogs({ logs = [], at }) {
  const needOf = (urgency, alarm, title, text, more) =>
    need(urgency, title, `${text} ${alarmTexts.get(alarm)}`, { alarm, ...more });
  for (const id of new Set(logs.map((log) => log.node_id))) {
    const own = logs.filter((log) => log.node_id === id), open = own.flatMap(openFindings);
    if (open.length) {
      const gravest = open.toSorted((a, b) => findingAlarms.indexOf(alarmOf(a)) - findingAlarms.indexOf(alarmOf(b)))[0];
      yield needOf(NOW, alarmOf(gravest),
        phrase`The audit log of ${named(id)} has ${count(open.length, "open finding")}.`,
        `${capital(problemText(gravest))}.`,
        { node: own.some((log) => log.state === "active") ? id : undefined, command: "signet audit verify" });
    }
    for (const log of own.filter((log) => log.state === "active")) {
      if (isCheckpointOld(log, at)) {
        yield needOf(SOON, "audit_checkpoint_old", phrase`The checkpoint of ${named(id)} is overdue.`,
          `The last was made ${relative(log.time)}.`, { node: id });
      }
      for (const w of silentWitnesses(log, at)) {
        yield needOf(SOON, "audit_witness_silent", phrase`The witness ${named(w.name)} of ${named(id)} is silent.`,
          `A checkpoint was first offered ${relative(w.waiting)}.`, { node: id });
      }
    }
  }
}

// Records come newest first, so the first of each node and subject is its present state. The raised
// alarms in `told` are left out.
function* ofAlarms(records, raisedHere, here, told) {
  const seen = new Set(), alarms = new Map();
  const add = (raised, alarm, place, detail) => {
    const title = phrase`Alarm ${named(alarm)} ${raised ? "is raised" : "has cleared"}.`, key = String(title);
    if (!alarms.has(key)) alarms.set(key, { title, raised, alarm, detail, places: [] });
    alarms.get(key).places.push(place);
  };
  for (const { node, time, line } of records) {
    const { operation, detail, fields: { alarm, subject } } = JSON.parse(line);
    const key = JSON.stringify([node, alarm, subject]);
    if (!seen.has(key)) {
      add(operation === "alarm/raised", alarm, `${node}${subject ? ` (${subject})` : ""} ${relative(time)}`, detail);
    }
    seen.add(key);
  }
  for (const alarm of raisedHere) if (!alarms.has(`Alarm ${alarm} is raised.`)) add(true, alarm, here);
  for (const { title, raised, alarm, detail, places } of alarms.values()) {
    if (raised && told.includes(alarm)) continue;
    const finding = raised && findingAlarms.includes(alarm);
    const advice = raised && alarmTexts.get(alarm) || `docs/monitoring/alarms.md#${alarm} says what to do.`;
    yield need(finding ? NOW : raised ? SOON : NOTE, title, `On ${listOf(places)}${detail ? ": " + detail : ""}. ${advice}`,
      { link: { text: "Show the records", href: href("audit", { operation: "alarm/raised", time: "30d" }) },
        command: finding && "signet audit verify" });
  }
}

function* ofThisNode({ node_id: id, reason, subcode, why, time_warning: timeWarning }, seal) {
  const noMajority = reason === "no_leader" &&
    !["wrong_clock", "removed"].includes(subcode); // the fault is then probably on other nodes
  if (reason) {
    yield need(NOW, phrase`${named(id)} is not ready.`, `It reports ${reason}: ${why}.`, {
      node: noMajority ? undefined : id, command: atThisNode("status"),
    });
  }
  if (noMajority) {
    yield need(NOW, "Check the other voters and the network.",
      "A leader needs a quorum. Only if that is lost permanently, stop this node and preview a recovery.",
      { command: "signet operator recover --config /etc/signet/signet.hcl --preview" });
  }
  if (timeWarning) {
    yield need(NOW, "The cluster's time is ahead of the clocks.",
      `${capital(timeWarning)}. Check the clocks, and then follow docs/recover/repair-time.md.`,
      { command: atThisNode("status") });
  }
  if (seal?.seal_warning) {
    yield need(SOON, phrase`The seal token of ${named(id)} needs attention.`,
      `${seal.seal_warning}. Auto-unseal fails without it.`, { node: id });
  }
  if (seal?.migration) {
    yield need(SOON, "A seal migration is pending.",
      phrase`The seals in the configuration of ${named(id)} are not those that protect the root key.`,
      { command: atThisNode("operator migrate-seal") });
  }
}

/** `data` has the answer of each source that gave one. The most urgent need comes first. */
export function needsOf(health, seal, data) {
  // The list of findings is whole, and knows of an acknowledgement before the alarm's records do.
  const ofTrees = [...ofLogs(data["audit logs"] ?? {})];
  const told = [...ofTrees.map((n) => n.alarm), ...data["audit logs"] ? findingAlarms : []];
  const needs = [
    ...ofThisNode(health, seal), ...ofServers(data.nodes?.config ?? {}, seal), ...ofBackups(data.backups ?? {}),
    ...ofTrees, ...ofAlarms(data.alarms?.records ?? [], data["alarm metrics"] ?? [], health.node_id, told),
  ];
  const keys = data["restored keys"]?.keys;
  if (keys?.length) {
    needs.push(need(NOW, `A restore suspended ${count(keys.length, "key")}.`,
      "This command lists them. Enable those that were not compromised since the backup.",
      { command: "signet operator snapshot enable" }));
  }
  for (const name of ["rekey", "generate-root"]) {
    const { started, node, started_by, progress, required } = data[name] ?? {};
    if (!started) continue;
    needs.push(need(SOON, phrase`A ${name} ceremony is running on ${named(node)}.`,
      `Started by ${started_by}, with ${progress} of ${required} shares. If it is unexpected, end it with --cancel.`,
      { node, command: atThisNode(`operator ${name} --status`) }));
  }
  return needs.sort((a, b) => a.urgency - b.urgency);
}
