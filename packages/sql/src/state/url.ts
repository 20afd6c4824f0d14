export interface StoreTable {
  /** The URL of the database. */
  readonly url: string;
  readonly table?: string;
}

/**
 * Splits the table from a store's URL: `?table=name`, or the path segment after the database, as in
 * `postgres://host/db/name`.
 */
export function splitTable(storeUrl: string): StoreTable {
  const [head, query = ""] = splitOnce(storeUrl, "?");
  const params = query.split("&").filter((param) => param !== "");
  const parameter = (name: string): string | undefined => {
    const param = params.find((candidate) => candidate.startsWith(`${name}=`));
    return param === undefined ? undefined : decodeURIComponent(param.slice(name.length + 1));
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
  // A SQLite path names a file. A path with an @ may contain part of a password, which must not be shown.
  if (/^sqlite:/i.test(head)) return undefined;
  return /^[a-z]+:\/\/[^/]*\/[^/]+\/([^/@]+)$/i.exec(head)?.[1];
}

function splitOnce(text: string, at: string): [string, string?] {
  const index = text.indexOf(at);
  return index < 0 ? [text] : [text.slice(0, index), text.slice(index + 1)];
}
