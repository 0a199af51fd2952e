// Saves the records of a search as a file.
import { Command, Problem } from "../../parts/actions.js";
import { useLoad } from "../../parts/api.js";
import { Dialog, Notice, download } from "../../parts/controls.js";
import { html, useState } from "../../parts/html.js";
import { Sentences, lacksOf, readPage } from "../../parts/pages.js";
import { count, number, visible } from "../../parts/text.js";
import { commandFor } from "./question.js";
import { fieldsOf } from "./records.js";

const maxRecords = 50_000;

const columns = `time node seq type request_id operation method path accessor display_name application policies remote key kid key_version alg
  issuer profile jti claims outcome code detail duration_us input output items chunk hashes proposal count late fields truncated`.split(/\s+/);

/** Text with a control character is quoted and escaped. An apostrophe keeps a spreadsheet from starting a formula. */
export function cellOf(value = "") {
  let text = typeof value === "string" ? value : JSON.stringify(value);
  if (visible(text) !== text) text = visible(JSON.stringify(text));
  text = text.replace(/(^|;)([ "]*[-=+@＝＋－＠])/g, "$1'$2");
  return /[",]|^ /.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

const rowOf = (r) => columns.map((name) => cellOf(r[name])).join(",");

async function save(format, query, signal, onProgress) {
  const parts = format === "CSV" ? [columns.join(",") + "\n"] : [], lacks = new Set();
  let saved = 0, after;
  do {
    const page = await readPage("search", { ...query, after, limit: Math.min(1000, maxRecords - saved) }, signal);
    const records = page.records ?? [];
    parts.push(new Blob(records.map((record) => (format === "CSV" ? rowOf(fieldsOf(record)) : record.line) + "\n")));
    for (const text of lacksOf([page])) lacks.add(text);
    onProgress(saved += records.length);
    after = page.next;
  } while (after && saved < maxRecords);
  if (after) lacks.add(`The file has only the newest ${number(maxRecords)} records. The command has no limit.`);
  // The name goes along with the file, and this dialog does not.
  const name = `audit${lacks.size ? "-incomplete" : ""}.${format.toLowerCase()}`;
  download(name, parts);
  return { name, lacks: [...lacks] };
}

export function Save({ format, query, onClose }) {
  const [saved, setSaved] = useState(0);
  const { data, error } = useLoad((signal) => save(format, query, signal, setSaved), [], { once: true });
  return html`
    <${Dialog} title="Save as ${format}" onClose=${onClose}>
      <p>The file gets all records of this search, newest first, up to ${number(maxRecords)}.</p>
      ${error ? html`<p>Nothing was saved.</p><${Problem} error=${error} />` : !data ? html`
        <p aria-busy="true">Read ${count(saved, "record")} so far…</p>` : html`
        <${Notice} tone=${data.lacks.length ? "warn" : "good"}>
          <b>Saved ${count(saved, "record")} as ${data.name}.</b><${Sentences} list=${data.lacks} />
        <//>`}
      <${Command} text=${commandFor("search", { ...query, output: format === "CSV" ? "csv" : "json" })} />
    <//>`;
}
