// Undoes what editors, shells, and pasting do to a text file.

/** Decodes UTF-8, or UTF-16 with a byte order mark, as PowerShell writes it. */
export function decodeFile(content) {
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[new Uint8Array(content).slice(0, 2)];
  return new TextDecoder(encoding).decode(content);
}

/** Removes CRLF, indentation, and Markdown fences, and repairs the dash of signature lines, which is not signed. */
export const plainText = (text) => text.split(/\r\n?|\n/)
  .map((line) => line.trim().replace(/^```\w*$/, "").replace(/^[^\w\s#]{1,3} /, "— ")).join("\n").trim() + "\n";
