/** Parses JSON, and returns `undefined` if it is invalid. It rounds large integers, unlike `parseJson` of `@mqb/sdk/tables`. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Decodes a part of a URI. A string with an invalid escape is returned unchanged. */
export function percentDecode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
