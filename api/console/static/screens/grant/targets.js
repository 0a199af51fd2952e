// Loads the keys and profiles that access can be granted to.
import { lacking } from "../../parts/actions.js";
import { get, list, path } from "../../parts/api.js";
import * as kinds from "../../parts/kinds.js";
import { isPlainPath } from "../../parts/text.js";

const mostLists = 15; // of mounts, and of issuers

/** Returns { targets, partial }. It sends only the requests that the caller's policies allow. */
export async function loadTargets(signal) {
  let partial = false;
  const read = async (at, query) => {
    const allowed = !await (query ? lacking(at + "/", "list") : lacking(at, "read"));
    const data = allowed ? await (query ? list : get)(at, query, signal).catch(() => {}) : undefined;
    partial ||= !data || !!data.next;
    return data;
  };
  const first = (names) => (partial ||= names.length > mostLists, names.slice(0, mostLists));
  const keysOf = async (mount) => {
    const { keys = [], key_info = {} } = await read(path`${mount.split("/")}/keys`, { detail: true }) ?? {};
    const infos = new Map(Object.entries(key_info));
    return keys.map((key) => ({ mount, key, info: infos.get(key) })).filter(({ info }) => !info?.issuer);
  };
  const profilesOf = async (issuer) =>
    (await read(path`jwt/issuers/${issuer}/profiles`, {}))?.keys.map((profile) => ({ issuer, profile })) ?? [];

  const [mounts, issuers] = await Promise.all([read("sys/mounts"), read("jwt/issuers", {})]);
  const paths = mounts ? Object.keys(mounts).filter((at) => mounts[at].type === "transit").map((at) => at.slice(0, -1))
    : ["transit"];
  const lists = await Promise.all([...first(paths).map(keysOf), ...first(issuers?.keys ?? []).map(profilesOf)]);
  return { targets: lists.flat(), partial };
}

/** Returns the target that a link names, if any. A link must not be able to put a wildcard or a rule into the policy. */
export async function linkedTarget({ mount = "transit", key = "", issuer, profile = "" }, signal) {
  const isName = (name) => isPlainPath(name) && !name.includes("/");
  if (issuer) return isName(issuer) && isName(profile) && { issuer, profile };
  if (!isName(key) || !isPlainPath(mount) || /^(sys|auth|jwt|identity)(\/|$)/.test(mount)) return;
  const at = kinds.key.at(mount, key), readable = !await lacking(at, "read");
  return { mount, key, info: readable ? await get(at, { limit: 1 }, signal).catch(() => {}) : undefined };
}
