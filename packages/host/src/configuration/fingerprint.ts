import { exactJson } from "@mqb/config";

/** Canonical JSON for comparing and hashing configurations: keys are sorted, and null or undefined fields are omitted. */
export function fingerprint(value: unknown): string {
  return exactJson(normalize(value));
}

function normalize(value: unknown): unknown {
  // A configuration module can have a function as a handler, which JSON would omit.
  if (typeof value === "function") return String(value);
  if (Array.isArray(value)) return value.map(normalize);
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== null && field !== undefined);
  fields.sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, normalize(field)]));
}
