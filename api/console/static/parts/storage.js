// Everything that the console keeps in the browser. Storage may be blocked; then nothing is kept.
import { useEffect, useState } from "./html.js";

const listeners = new Set();
const notify = () => listeners.forEach((listener) => listener({}));
addEventListener("storage", notify); // another tab has changed something

/**
 * Reads from localStorage. The names are "session" (the response of sys/console/session, which has one
 * half of the session's token) and "letters-off".
 */
export function stored(name) {
  try {
    return JSON.parse(localStorage.getItem("signet-" + name));
  } catch {
    return null;
  }
}

/** Writes a value, or removes it if it is null. */
export function store(name, value) {
  try {
    if (value === null) localStorage.removeItem("signet-" + name);
    else localStorage.setItem("signet-" + name, JSON.stringify(value));
  } catch {} // callers that depend on it read the value back
  notify();
}

/** Like stored, but renders again when any tab changes the value. */
export function useStored(name) {
  const [, render] = useState();
  useEffect(() => {
    listeners.add(render);
    return () => listeners.delete(render);
  }, []);
  return stored(name);
}

/**
 * Leaves text for the next document in this tab, so that it never enters a URL or the history, and reports
 * whether the browser allowed it. The names are "handover" (a pasted token), "receipt", and "sign-on" (a login under way).
 */
export function handOver(text, name = "handover") {
  try {
    sessionStorage.setItem("signet-" + name, text);
    return true;
  } catch {
    return false;
  }
}

/** Returns the text of handOver, or "", and deletes it. */
export function takeOver(name = "handover") {
  try {
    const text = sessionStorage.getItem("signet-" + name) ?? "";
    sessionStorage.removeItem("signet-" + name);
    return text;
  } catch {
    return "";
  }
}
