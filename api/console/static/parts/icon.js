import { html } from "./html.js";

const paths = {
  tokens: "M3 6.5h14M3 10h9M3 13.5h6m4 .5 2 2 3.5-4",
  overview: "M3.5 9 10 3.5 16.5 9v7.5H12V12H8v4.5H3.5z",
  issuers: "M14.5 7.5a4.5 4.5 0 1 0 0 .01M7.2 11.3 6.5 17.5 10 15.7l3.5 1.8-.7-6.2",
  approvals: "M17 10a7 7 0 1 0 0 .01M7 10.2l2.2 2.2 3.9-4.4",
  search: "M14 9a5 5 0 1 0 0 .01M12.8 12.8 17 17",
  more: "M3.5 6h13M3.5 10h13M3.5 14h13",
  dots: "M4.5 10h.01M10 10h.01M15.5 10h.01",
  down: "m6 8.5 4 4 4-4",
  alert: "M10 3.2 17.5 16.3h-15zM10 8.3v3.5m0 2.2v.01",
  keys: "M10 10a3.5 3.5 0 1 0 0 .01h8v2m-3-2v3",
  audit: "M4 3h9l3 3v11H4zM7 9h6M7 12h6",
  cluster: "M12 4.5a2 2 0 1 0 0 .01M6.5 15a2 2 0 1 0 0 .01M17.5 15a2 2 0 1 0 0 .01M9 6.3l-3.6 7M11 6.3l3.6 7M6.5 15h7",
  access: "M10 2.5 16.5 5v5c0 4-3 6.5-6.5 7.5-3.5-1-6.5-3.5-6.5-7.5V5z",
  good: "m4.5 10.5 3.5 3.5 7.5-8",
  bad: "m6 6 8 8M14 6l-8 8",
  warn: "M10 4v7m0 4.5v.01",
  unknown: "M7 7.5a3 3 0 1 1 4 2.8c-.7.3-1 .9-1 1.5m0 3.7v.01",
  lock: "M4.5 9h11v7.5h-11zM7 9V6.5a3 3 0 0 1 6 0V9",
};

/** A decoration. The text beside it must say the same. */
export const Icon = ({ name, size = 15, weight = 2.2 }) => html`
  <svg viewBox="0 0 20 20" width=${size} height=${size} fill="none" stroke="currentColor" stroke-width=${weight}
    stroke-linecap="round" stroke-linejoin="round" aria-hidden="true"><path d=${paths[name]} /></svg>`;

export const Logo = () => html`
  <svg viewBox="0 0 24 24" width="28" height="28" aria-hidden="true"><circle cx="12" cy="12" r="11" fill="#ebe8e1" />
    <path d="M15.8 8.3c-2-2.7-7.8-2.4-7.8 1 0 3.9 8 1.7 8 5.5 0 3.3-6.2 3.8-8.2.8" fill="none" stroke="#1a1c22"
      stroke-width="2.5" stroke-linecap="round" /></svg>`;
