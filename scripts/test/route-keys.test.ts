import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { root } from "../workspace.mjs";

const COMMENT_LINE = /^\s*(?:\/\*|\*|\/\/).*$/gm;
/** A name that is not a string literal is captured as written, so it fails the comparison. */
const CALL = /(?<!function )\brouteKey(?:<[^"]*?>)?\(\s*(?:"([^"]*)"|([^,]*))/g;

function read(file: string): string {
  return readFileSync(join(root, file), "utf8");
}

it("ARCHITECTURE.md lists every routeKey of the sources, and no others", () => {
  const declared = globSync("{packages,plugins,apps,templates}/*/src/**/*.ts", { cwd: root }).flatMap((file) =>
    Array.from(read(file).replace(COMMENT_LINE, "").matchAll(CALL), ([, name, expression]) => name ?? expression),
  );
  const [table = ""] = /^\| key \| carries \|.*?\n\n/ms.exec(read("ARCHITECTURE.md")) ?? [];
  const documented = Array.from(table.matchAll(/^\| `([^`]+)` \|/gm), ([, name]) => name);

  expect(declared).toContain("@mqb/sdk upserts");
  expect(documented.toSorted()).toEqual(declared.toSorted());
});
