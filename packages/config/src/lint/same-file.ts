import { type BigIntStats, statSync } from "node:fs";
import { resolve } from "node:path";
import type { Problem } from "@mqb/core";
import { problem, type Written } from "./lint.ts";
import { type EndpointPart, fieldsMarked, leavesOf, type Subject, settingOf } from "./subject.ts";

/**
 * Rejects a route that writes to its own input file, including through links and redirected standard streams.
 * `x-mqb-file` annotates path fields.
 */
export function sameFile({ endpoints }: Subject, { isolated }: Written): Problem[] {
  const filesOf = (part: EndpointPart): NamedFile[] => namedFiles(part, isolated ? identityByName : identityOf);
  const sources = endpoints.filter((one) => one.side === "input").flatMap(filesOf);
  const targets = endpoints.filter((one) => one.side === "output").flatMap(filesOf);
  return targets.flatMap(({ part, field, file }) => {
    const source = sources.find((one) => one.file === file);
    if (!source) return [];
    const message = `"${part.name}" writes ${shown(part, field)}, which this route also reads, so the route would never finish`;
    return [problem("error", "MQB_LINT_SAME_FILE", [...part.path, field], message, "write to another file")];
  });
}

interface NamedFile {
  readonly part: EndpointPart;
  readonly field: string;
  readonly file: string;
}

function namedFiles(part: EndpointPart, identify: typeof identityOf): NamedFile[] {
  return fieldsMarked(part, "file").flatMap((field) => {
    const path = settingOf(part, field);
    const file = typeof path === "string" ? identify(path === "-" ? STREAMS[part.side] : path) : undefined;
    return file === undefined ? [] : [{ part, field, file }];
  });
}

const STREAMS = { input: "/dev/stdin", output: "/dev/stdout" };

/** Device and inode, or the path if the file does not exist. Undefined for pipes and devices, which cannot loop. */
function identityOf(path: string): string | undefined {
  let found: BigIntStats | undefined;
  try {
    found = statSync(path, { bigint: true, throwIfNoEntry: false });
  } catch {
    // Fall back to comparing paths.
  }
  if (!found) return identityByName(path);
  return found.isFile() ? `${found.dev}:${found.ino}` : undefined;
}

function identityByName(path: string): string | undefined {
  return path.startsWith("/dev/") ? undefined : resolve(path);
}

function shown(part: EndpointPart, field: string): string {
  const written = leavesOf(part).find(({ path }) => path[0] === field)?.value;
  return String(written ?? settingOf(part, field));
}
