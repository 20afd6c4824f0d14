import { percentDecode } from "@mqb/core/plugin";

/** Percent-decodes, but preserves `+` and a `%` without hex digits, because expressions and timestamps contain them. */
export function decode(text: string): string {
  return text.replace(/(?:%[0-9a-f]{2})+/gi, percentDecode);
}

/** Whether a parameter holds SQL, which is often written without encoding. */
export function isSqlParam(name: string): boolean {
  return name === "query" || name === "where";
}

/** Detects a `%` that is a wildcard, as in `like '%2024%'`: the text has spaces, and the `%` escapes nothing that needs it. */
export function isUnencodedSql(value: string): boolean {
  // In `like '%12'` or `like '%24'`, a wildcard is more likely than an escaped control character or sign.
  if (/like +'%(?:[01][0-9a-f]|2[346b]')/i.test(value)) return true;
  return value.includes(" ") && /%(?!2[3-6b]|7[cf]|[01][0-9a-f])/i.test(value);
}
