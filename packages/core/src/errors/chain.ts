/** Yields an error and then its causes. */
export function* chain(error: unknown): Generator<object | string> {
  const seen = new Set<unknown>();
  let link = error;
  while (link !== undefined && link !== null && !seen.has(link)) {
    seen.add(link);
    if (typeof link !== "object" && typeof link !== "string") return;
    yield link;
    link = typeof link === "object" ? (link as { cause?: unknown }).cause : undefined;
  }
}
