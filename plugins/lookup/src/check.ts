import { type JsonPath, parsePath } from "@mqb/json";
import { type CheckContext, type Diagnostic, Diagnostics, diagnosticOf, isMqbError, systemClock } from "@mqb/sdk";
import { type ConfiguredLookup, configuredLookups, type LookupSettings, pathOf } from "./config.ts";
import { errors, invalidConfig } from "./errors.ts";
import { CacheKey } from "./key.ts";
import { compiler } from "./request.ts";

const FROM_OPTIONS = ["into", "metadata", "payload", "cache"] as const;

/** Reports invalid combinations of options. */
export function check(settings: LookupSettings, { children }: CheckContext): readonly Diagnostic[] {
  const lookups = configuredLookups(settings);
  if (lookups.length === 0) return [diagnosticOf([], invalidConfig("lookup.from or lookup.entries is missing"))];
  const stray = settings.from == null ? FROM_OPTIONS.filter((field) => settings[field] != null) : [];
  return [
    ...stray.map((field) =>
      diagnosticOf(
        [field],
        invalidConfig(`lookup.${field} applies to lookup.from, which is missing`, {
          hint: "write it into the entry that it is meant for",
        }),
      ),
    ),
    ...lookups.flatMap(checkTemplates),
    ...checkTargets(lookups, settings.into == null),
    ...checkReplies(lookups, children),
  ];
}

function checkTemplates({ settings, at }: ConfiguredLookup): readonly Diagnostic[] {
  const { metadata, payload, cache } = settings;
  const compile = compiler(systemClock, { next: 0 });
  const report = new Diagnostics();
  for (const [key, text] of Object.entries(metadata ?? {}))
    report.attempt([...at, "metadata", key], () => compile(text));
  if (payload != null) report.attempt([...at, "payload"], () => compile(payload));
  if (cache != null) report.attempt([...at, "cache", "key"], () => new CacheKey(cache.key, compile));
  return report.all;
}

function checkTargets(lookups: readonly ConfiguredLookup[], noInto: boolean): readonly Diagnostic[] {
  const report = new Diagnostics();
  const targets: { readonly into: string; readonly path: JsonPath }[] = [];
  for (const { settings, at } of lookups) {
    const { into } = settings;
    report.attempt([...at, "into"], () => {
      const hint = "name a field of the payload, or `$` to replace the payload";
      if (at.length === 0 && noInto) throw invalidConfig("lookup.into is missing", { hint });
      if (into === "") throw invalidConfig("lookup.into is empty", { hint });
      const path = parseInto(into);
      if (path.length === 0 && lookups.length > 1)
        throw invalidConfig("`into: $` must be the only lookup of the step: it replaces what the others write into", {
          hint: "add a second `lookup` middleware above this one, which sees the new payload",
        });
      const other = targets.find((item) => overlap(item.path, path));
      if (other)
        throw invalidConfig(`"${into}" and "${other.into}" are the same field, or one contains the other`, {
          hint: "give each lookup a field of its own",
        });
      if (path.length > 0) targets.push({ into, path });
    });
  }
  return report.all;
}

/** Rejects an endpoint that does not reply. It would store each request, and so change the data that it should provide. */
function checkReplies(lookups: readonly ConfiguredLookup[], children: CheckContext["children"]): readonly Diagnostic[] {
  return children.flatMap(({ path, output }) => {
    const lookup = lookups.find((item) => pathOf(item) === path);
    if (!lookup || !output || output.replies) return [];
    return [diagnosticOf([...lookup.at, "from"], errors.NEVER_REPLIES({ path: `lookup.${path}` }))];
  });
}

/** Parses `into`; the empty path is the whole payload. Throws a `config` error. */
export function parseInto(into: string): JsonPath {
  let path: JsonPath;
  try {
    path = parsePath(into);
  } catch (error) {
    if (!isMqbError(error)) throw error;
    throw invalidInto(into, error.message);
  }
  if (path.some((step) => typeof step === "number")) throw invalidInto(into, "array indexes are not supported");
  return path;
}

/** Whether two paths are equal or one contains the other. */
function overlap(a: JsonPath, b: JsonPath): boolean {
  const length = Math.min(a.length, b.length);
  return a.slice(0, length).every((step, i) => step === b[i]);
}

function invalidInto(into: string, reason: string): Error {
  const hint = "write field or a.b; every step is a key of an object";
  return invalidConfig(`a result cannot be written into "${into}": ${reason}`, { hint });
}
