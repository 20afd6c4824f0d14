// How a value from a message is written in the name of a file or folder.

/** The name of a null value, as in Hive. */
export const NULL_PATH_VALUE = "__HIVE_DEFAULT_PARTITION__";

/** Percent-encodes a value for a path segment. Returns `undefined` if it is not valid Unicode. */
export function encodePathValue(value: string): string | undefined {
  if (!value.isWellFormed()) return undefined;
  // DuckDB takes the folder value NULL for null, and expands an asterisk in a path.
  return encodeURIComponent(value).replace(/^n(?=ull$)|[!'()*]|\.$/gi, escapeCharacter);
}

/** Percent-encodes a printable ASCII character. */
export function escapeCharacter(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
}
