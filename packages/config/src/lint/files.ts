import { type BigIntStats, statSync } from "node:fs";
import { resolve } from "node:path";
import type { Problem } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { annotatedMembers } from "../fields/field.ts";
import { annotatedFields, type EndpointComponent, type LintContext, settingOf } from "./context.ts";
import { problem, type ValueOrigins } from "./lint.ts";

/**
 * Rejects a route that writes to its own input file, including through links and redirected standard streams.
 * `x-mqb-file` annotates path fields.
 */
export function sameFile({ endpoints, plan }: LintContext, { isolated }: ValueOrigins): Problem[] {
  const filesOf = (component: EndpointComponent): NamedFile[] =>
    namedFiles(component, isolated ? identityByName : identityOf);
  // A source inside an output, as in `reader`, replies to a caller and does not feed the route.
  const feeding = sourcesOf(plan.input);
  const sources = endpoints.filter(({ endpoint }) => feeding.includes(endpoint)).flatMap(filesOf);
  const targets = endpoints.filter((candidate) => candidate.side === "output").flatMap(filesOf);
  return targets.flatMap(({ component, field, file }) => {
    const source = sources.find((candidate) => candidate.file === file);
    if (!source) return [];
    const message = `"${component.name}" writes ${displayPath(component, field)}, which this route also reads, so the route would never finish`;
    return [problem("error", "MQB_LINT_SAME_FILE", [...component.path, field], message, "write to another file")];
  });
}

function sourcesOf(endpoint: EndpointComponent["endpoint"]): EndpointComponent["endpoint"][] {
  return endpoint.side === "input" ? [endpoint, ...endpoint.children.flatMap(sourcesOf)] : [];
}

interface NamedFile {
  readonly component: EndpointComponent;
  readonly field: string;
  readonly file: string;
}

function namedFiles(component: EndpointComponent, identify: typeof identityOf): NamedFile[] {
  return annotatedFields(component, "file").flatMap((field) => {
    const path = settingOf(component, field);
    const file = typeof path === "string" ? identify(path === "-" ? STREAMS[component.side] : path) : undefined;
    return file === undefined ? [] : [{ component, field, file }];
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

function displayPath(component: EndpointComponent, field: string): string {
  const written = component.leaves.find(({ path }) => path[0] === field)?.value;
  return String(written ?? settingOf(component, field));
}

/**
 * Warns about a name such as `rows.csv.gz` without a compression setting. URIs infer the codec from the extension;
 * configurations do not. `x-mqb-suffixes` annotates the codec field and `x-mqb-file` the path fields.
 */
export function compressedName({ endpoints }: LintContext): Problem[] {
  return endpoints.flatMap((component) => {
    const { written, field, middlewares } = component;
    const [codecField, suffixes] = annotatedMembers(field, "suffixes")[0] ?? [];
    // The middleware of the same name compresses individual payloads.
    if (codecField === undefined || !isMap(written) || middlewares.some(({ name }) => name === "compression"))
      return [];
    if ((written[codecField] ?? null) !== null) return [];
    // Each file of such a source takes its codec from its own name.
    if (written["infer_format"] === true) return [];
    return annotatedFields(component, "file").flatMap((name) => {
      const path = settingOf(component, name);
      const [codec, suffix] =
        Object.entries(suffixes as Readonly<Record<string, string>>).find(
          ([, end]) => typeof path === "string" && path.endsWith(end),
        ) ?? [];
      if (codec === undefined) return [];
      const effect = component.side === "input" ? "read as it is, not decompressed" : "written uncompressed";
      const message = `"${name}" of "${component.name}" ends in ${suffix}, but the file is ${effect}: a configuration does not infer compression from the file name`;
      const hint = `write ${codecField}: ${codec}, or ${codecField}: none if this is intended`;
      return [problem("warning", "MQB_LINT_COMPRESSED_NAME", [...component.path, name], message, hint)];
    });
  });
}
