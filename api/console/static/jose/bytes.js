// Conversions between bytes and text.

export const utf8 = (text) => new TextEncoder().encode(text);

/** Decodes UTF-8 and keeps a byte order mark. With `fatal`, invalid bytes give undefined instead of U+FFFD. */
export function fromUTF8(bytes, fatal) {
  try {
    return new TextDecoder("utf-8", { fatal, ignoreBOM: true }).decode(bytes);
  } catch {}
}

export function base64(bytes) {
  const all = new Uint8Array(bytes);
  let binary = "";
  for (let at = 0; at < all.length; at += 8192) binary += String.fromCharCode.apply(null, all.subarray(at, at + 8192)); // arguments are limited
  return btoa(binary);
}

export const base64url = (bytes) => base64(bytes).replace(/=+$/, "").replaceAll("+", "-").replaceAll("/", "_");

/** Decodes either alphabet and skips all other characters, so that a damaged token can still be shown. */
export function fromBase64(text) {
  const letters = text.replace(/[^\w+/-]/g, "").replaceAll("-", "+").replaceAll("_", "/");
  const binary = atob(letters.length % 4 === 1 ? letters.slice(0, -1) : letters);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

/** Reports whether text is the one encoding of its bytes that RFC 7515 allows. */
export const isBase64url = (text) => typeof text === "string" && base64url(fromBase64(text)) === text;

export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

export const fromHex = (text) => Uint8Array.from(text.match(/../g) ?? [], (pair) => parseInt(pair, 16));
