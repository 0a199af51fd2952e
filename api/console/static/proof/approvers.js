// Requires a receipt's approvers, as --require-approver and --min-approvers of signet audit check-receipt do.
import { approvedSignature } from "./signed.js";

/** @typedef {{ names: string[], minimum: number }} Requirement A minimum of 0 stands for all names. */

/**
 * Counts names that differ only in case once.
 * @param {string[]} names
 */
const countPeople = (names) => new Set(names.map((name) => name.toUpperCase().toLowerCase())).size;

/**
 * Reads what the user typed, and throws if no receipt could meet it.
 * @param {string} list Names, separated by commas.
 * @param {string} number
 * @returns {Requirement}
 */
export function parseRequirement(list, number) {
  const names = list.split(",").map((name) => name.trim()).filter(Boolean);
  if (!number.trim()) return { names, minimum: 0 };

  const minimum = /^\d+$/.test(number.trim()) ? Number(number) : 0;
  if (minimum < 1) throw new Error("the minimum number of approvers must be a whole number, and at least 1");
  if (minimum > countPeople(names)) {
    throw new Error(`the minimum number of approvers is ${minimum}, so name at least that many different people`);
  }
  return { names, minimum };
}

/**
 * Returns why a receipt doesn't meet the requirement, or "" if it does. A name must match exactly.
 * @param {import("./signed.js").Receipt} receipt
 * @param {Requirement} requirement
 */
export function whyUnmet(receipt, { names, minimum }) {
  if (!names.length) return "";

  const record = approvedSignature(receipt);
  if (!record) return "the receipt is authentic, but its record isn't of an approved signature";

  const approvers = record.fields["approval.approvers"] ?? "";
  const approved = (/** @type {string} */ name) => approvers.split(", ").includes(name);
  if (!minimum) {
    const missing = names.find((name) => !approved(name));
    return missing ? `the signature lacks the approval of ${missing}. Its approvers are ${approvers}` : "";
  }

  const people = countPeople(names.filter(approved));
  if (people >= minimum) return "";
  return `the signature needs approval from ${minimum} of the people that you named, but has it from ${people}. ` +
    `Its approvers are ${approvers}`;
}
