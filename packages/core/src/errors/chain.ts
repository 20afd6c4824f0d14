/** Returns an error and then its causes. */
export function chain(error: unknown): (object | string)[] {
  const links: (object | string)[] = [];
  let link = error;
  while ((typeof link === "string" || (typeof link === "object" && link !== null)) && !links.includes(link)) {
    links.push(link);
    link = typeof link === "object" ? (link as { cause?: unknown }).cause : undefined;
  }
  return links;
}
