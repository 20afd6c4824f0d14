/** A config path as segments, such as `["output", "middlewares", 0, "dlq"]`. */
export type Path = readonly (string | number)[];

/** A path as users write it: `output.middlewares[0].dlq`. */
export function formatPath(path: Path): string {
  const steps = path.map((part) => (typeof part === "number" ? `[${part}]` : `.${part}`));
  return steps.join("").replace(/^\./, "");
}

/** Splits a path such as `cases.a` or `[0].to` into segments. */
export function splitPath(path: string | Path): Path {
  if (typeof path !== "string") return path;
  const steps = [...path.matchAll(/\[(\d+)\]|([^.[\]]+)/g)];
  return steps.map(([, index, name]) => name ?? Number(index));
}
