import { nearest, type Problem } from "@mqb/core";
import type { Path } from "../document/source-map.ts";
import { keyOfPath } from "./coerce.ts";
import { type Field, memberOf, membersOf } from "./field.ts";
import type { VisitedValue } from "./walk.ts";

/** Suggests where an unknown field belongs if a neighboring level has a field of that name. */
export function misplacedHint({ path }: Problem, visited: ReadonlyMap<string, VisitedValue>): string | undefined {
  const name = path.at(-1);
  if (typeof name !== "string") return undefined;
  const parentPath = path.slice(0, -1);
  if (parentPath.length === 0) {
    if (nearest(name, ["middlewares"])) return `"middlewares" belongs in "input" or "output", next to the endpoint`;
    return inEndpoint(name, visited);
  }
  const own = fieldAt(parentPath, visited);
  const child = own && membersOf(own).find((member) => has(memberOf(own, member), name));
  if (child !== undefined) return `"${name}" is a field of "${child}"; write ${child}: { ${name}: … }`;
  const outer = fieldAt(parentPath.slice(0, -1), visited);
  return outer && has(outer, name)
    ? `"${name}" belongs next to "${String(parentPath.at(-1))}", not inside it`
    : undefined;
}

/** An endpoint field at route level is usually an indentation error. */
function inEndpoint(name: string, visited: ReadonlyMap<string, VisitedValue>): string | undefined {
  for (const { path, owner, field } of visited.values()) {
    if (path.length !== 2 || owner === undefined || !has(field, name)) continue;
    return `"${name}" is a field of "${owner.name}": indent it below "${String(path[1])}"`;
  }
  return undefined;
}

function fieldAt(path: Path, visited: ReadonlyMap<string, VisitedValue>): Field | undefined {
  return visited.get(keyOfPath(path))?.field;
}

function has(field: Field | undefined, name: string): boolean {
  return field !== undefined && membersOf(field).includes(name);
}
