/** URI delimiters and control characters. */
const IN_VALUE = /[%&#|$\u0000-\u001f\u007f]/g;
const IN_NAME = /[%&#|$=?\u0000-\u001f\u007f]/g;
/** Encode only the grammar's own delimiters in the body. The scheme receives the rest verbatim. */
const IN_BODY = /[?|$\u0000-\u001f\u007f]/g;

export type Param = readonly [name: string, value: string];

export function encodeBody(body: string): string {
  return body.replace(IN_BODY, encodeURIComponent);
}

/** Encodes the query of a middleware whose configuration is a string. */
export function encodeText(text: string): string {
  return text.replace(IN_VALUE, encodeURIComponent);
}

/** Returns `?a=1&b=2`, or an empty string. */
export function encodeQuery(params: readonly Param[]): string {
  if (params.length === 0) return "";
  return `?${params.map(([name, value]) => `${name.replace(IN_NAME, encodeURIComponent)}=${encodeText(value)}`).join("&")}`;
}
