import type { OpenContext } from "@mqb/sdk";

/** The absolute paths that the route writes. A directory or pattern source omits them, as in `mqb copy '*.csv' all.csv`. */
export function outputPaths(context: Pick<OpenContext, "local" | "route">): Set<string> {
  return context.local(`file:outputs:${context.route}`, () => new Set());
}
