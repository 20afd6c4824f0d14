export interface StoreTable {
  /** The database's own URL. */
  readonly url: string;
  /** As the URL names it. */
  readonly table?: string;
}

/**
 * Takes the table off a store's URL: `?table=name`, or, where a database is named before it, a last part of the path:
 * `postgres://host/db/name`.
 */
export function splitTable(written: string): StoreTable {
  const [head, query = ""] = splitOnce(written, "?");
  const params = query.split("&").filter((param) => param !== "");
  const parameter = (name: string): string | undefined => {
    const given = params.find((one) => one.startsWith(`${name}=`));
    return given === undefined ? undefined : decodeURIComponent(given.slice(name.length + 1));
  };
  const named = parameter("table");
  const inPath = named === undefined ? tableInPath(head) : undefined;
  const base = inPath === undefined ? head : head.slice(0, head.lastIndexOf("/"));
  const others = params.filter((param) => !param.startsWith("table="));
  const table = named ?? inPath;
  return {
    url: others.length > 0 ? `${base}?${others.join("&")}` : base,
    ...(table === undefined ? {} : { table }),
  };
}

function tableInPath(head: string): string | undefined {
  // With an @ it may be a part of a password, which is not to be shown.
  // A path of SQLite is a file's: whatever its last part is named.
  if (/^sqlite:/i.test(head)) return undefined;
  return /^[a-z]+:\/\/[^/]*\/[^/]+\/([^/@]+)$/i.exec(head)?.[1];
}

function splitOnce(text: string, at: string): [string, string?] {
  const index = text.indexOf(at);
  return index < 0 ? [text] : [text.slice(0, index), text.slice(index + 1)];
}
