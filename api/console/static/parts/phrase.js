// Sentences whose names are set off, so that an issuer called "old" or a node called "a" does not read as a word.
import { html } from "./html.js";
import { Text } from "./text.js";

class Words {
  constructor(parts) { this.parts = parts; }
  toString() { return this.parts.map((part) => part.name ?? part).join(""); }
}

const partsOf = (value) => value instanceof Words ? value.parts : [String(value ?? "")];

export const named = (name) => new Words([{ name: String(name) }]);

export const joined = (values) => new Words(values.flatMap(partsOf));

/** Builds a sentence: phrase`The issuer ${named(name)} was asked.` As a string it is the plain text. */
export const phrase = (texts, ...values) => joined(texts.flatMap((text, i) => [text, values[i]]));

/** Shows a phrase or a string. Both may be untrusted. */
export const Phrase = ({ value, fold }) => partsOf(value).map((part) =>
  part.name === undefined ? part && html`<${Text} value=${part} fold=${fold} />` : html`<code class="named"><${Text} value=${part.name} fold=${fold} /></code>`);
