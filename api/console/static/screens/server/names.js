// The names of issuers and profiles: found by the token, taken from a link, or typed.
import { list, useLoad } from "../../parts/api.js";
import { Field } from "../../parts/controls.js";
import { html, useEffect, useId, useRef, useState } from "../../parts/html.js";

/** Returns a name from the fragment. Other text is ignored, because a copied command could take it for a flag. */
export const nameIn = (params, name) => /^\w[\w.@-]*$/.exec(params.get(name) ?? "")?.[0];

/** Returns a command's words for the flags that have a value. */
export const flags = (values) => Object.entries(values).flatMap(([name, value]) => [value].flat().flatMap((v) => v ? ["--" + name, v] : []));

/** A field that suggests `names` and takes any other, since listing may be denied. */
export function NameField({ names, onChange, ...rest }) {
  const id = useId();
  return html`
    <${Field} mono list=${id} onChange=${(name) => onChange(name.trim())} ...${rest} />
    <datalist id=${id}>${names.map((name) => html`<option value=${name} />`)}</datalist>`;
}

/**
 * Returns the issuer to ask about a token, and a hint that says where its name came from. `own` or `foreign` is its
 * description, if the caller may list it.
 */
export function useIssuer({ token, header, claims, opaque }, params) {
  const { data, error } = useLoad((signal) => list("jwt/issuers", { detail: true }, signal), [], { once: true });
  const linked = nameIn(params, "issuer");
  const [chosen, choose] = useState({ name: linked });
  useEffect(() => choose({ name: linked }), [linked]);
  const listed = !!(data || error), names = data?.keys ?? [], issuers = Object.entries(data?.key_info ?? {});
  const iss = claims?.iss ?? header?.iss; // an encrypted token may repeat iss in its header
  const byKID = issuers.filter(([, about]) => about.versions.some((version) => version.kid === header?.kid));
  const hasISS = ([, about]) => [about, ...about.versions].some((one) => one.issuer && one.issuer === iss); // a version of an outbound issuer may have its own
  const byURL = byKID.find(hasISS) ?? issuers.find(hasISS); // imported keys may share a kid

  // Foreign issuers are listed only once no own one fits, because a denied list counts toward an alarm.
  const unknownISS = typeof iss === "string" && !byURL, wanted = useRef();
  wanted.current ||= listed && (unknownISS || !!chosen.name && !names.includes(chosen.name));
  const others = useLoad(wanted.current && ((signal) => list("jwt/foreign", { detail: true }, signal)), [], { once: true });
  const foreigners = Object.entries(others.data?.key_info ?? {});
  const ready = listed && (!unknownISS || !!(others.data || others.error));

  const guess = typeof iss === "string" && /\/issuers\/(\w[\w.-]*)$/.exec(iss)?.[1];
  const unmatched = token && iss && issuers.length === names.length && !data?.next && !error;
  const missing = opaque ? "An opaque token does not name its issuer." : !unmatched || !ready ? ""
    : `No issuer here has the token's kid or iss.${others.error ? " The foreign issuers could not be listed." : ""}`;
  const possible = opaque ? names.filter((name) => !data.key_info?.[name]?.outbound) : names;
  const [issuer, hint] = [
    [chosen.token === (token ?? "") ? chosen.name : undefined],
    [byURL?.[0], "Found by the token's iss."],
    [foreigners.find(([, about]) => [about.issuer].flat().includes(iss))?.[0], "A foreign issuer, found by the token's iss."],
    [byKID[0]?.[0], "Found by the token's kid."],
    [(!opaque || !data?.key_info?.[chosen.name]?.outbound) && chosen.name || undefined, missing],
    [!unmatched && guess || undefined, "Taken from the end of the token's iss."],
    [possible.length === 1 ? possible[0] : undefined, missing],
    ["", error ? "The issuers could not be listed, so type the name."
      : data && !names.length ? html`There is none yet. Create one with <code>signet issuer create</code>.` : missing],
  ].find(([name]) => name !== undefined);
  const described = (all) => all.find(([name]) => name === issuer)?.[1];
  return {
    issuer, hint, names, foreignNames: others.data?.keys ?? [], ready, own: described(issuers), foreign: described(foreigners),
    setIssuer: (name, of = token ?? "") => choose({ name, token: of }),
  };
}
