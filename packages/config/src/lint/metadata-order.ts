import type { Problem } from "@mqb/core";
import { problem } from "./lint.ts";
import { type EndpointPart, factOf, leavesOf, type Part, type Subject } from "./subject.ts";

/** Warns if a middleware reads metadata before another middleware sets it. */
export function metadataOrder({ endpoints }: Subject): Problem[] {
  return endpoints.flatMap((endpoint) =>
    endpoint.middlewares.flatMap((setter, at) =>
      (factOf<readonly string[]>(setter, "sets") ?? []).flatMap((key) => tooEarly(key, setter, at, endpoint)),
    ),
  );
}

function tooEarly(key: string, setter: Part, at: number, { middlewares }: EndpointPart): Problem[] {
  return middlewares.slice(at + 1).flatMap((reader) =>
    leavesOf(reader)
      .filter(({ value }) => typeof value === "string" && readsKey(value, key))
      .map(({ path }) => {
        const message = `"${reader.name}" reads the metadata ${key} before "${setter.name}" sets it`;
        const hint = `middlewares run from last to first: put "${setter.name}" below "${reader.name}"`;
        return problem("warning", "MQB_LINT_UNSET", [...reader.path, ...path], message, hint);
      }),
  );
}

function readsKey(text: string, key: string): boolean {
  return text.includes(`\${metadata:${key}}`) || text.includes(`\${metadata:${key} `);
}
