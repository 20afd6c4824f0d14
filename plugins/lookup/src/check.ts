import type { JsonPath } from "@mqb/json";
import { type CheckContext, type Diagnostic, isMqbError, type MqbError, systemClock } from "@mqb/sdk";
import { type ConfiguredLookup, configuredLookups, type LookupSettings, pathOf } from "./config.ts";
import { errors } from "./errors.ts";
import { overlap, parseInto } from "./into.ts";
import { CacheKey } from "./key.ts";
import { compiler } from "./request.ts";

const FROM_OPTIONS = ["into", "metadata", "payload", "cache"] as const;

/** Reports invalid combinations of options. */
export function check(settings: LookupSettings, { children }: CheckContext): readonly Diagnostic[] {
  const lookups = configuredLookups(settings);
  if (lookups.length === 0) return [diagnostic([], errors.NO_FROM({}))];
  const stray = settings.from == null ? FROM_OPTIONS.filter((field) => settings[field] != null) : [];
  return [
    ...stray.map((field) => diagnostic([field], errors.WITHOUT_FROM({ field }))),
    ...lookups.flatMap(checkTemplates),
    ...checkTargets(lookups, settings.into == null),
    ...checkReplies(lookups, children),
  ];
}

function checkTemplates({ settings, at }: ConfiguredLookup): readonly Diagnostic[] {
  const { metadata, payload, cache } = settings;
  const compile = compiler(systemClock, { next: 0 });
  return [
    ...Object.entries(metadata ?? {}).flatMap(([key, text]) => diagnose([...at, "metadata", key], () => compile(text))),
    ...(payload == null ? [] : diagnose([...at, "payload"], () => compile(payload))),
    ...(cache == null ? [] : diagnose([...at, "cache", "key"], () => new CacheKey(cache.key, compile))),
  ];
}

function checkTargets(lookups: readonly ConfiguredLookup[], noInto: boolean): readonly Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  const targets: { readonly into: string; readonly path: JsonPath }[] = [];
  for (const { settings, at } of lookups) {
    const { into } = settings;
    const intoPath = [...at, "into"];
    const found = diagnose(intoPath, () => {
      if (at.length === 0 && noInto) throw errors.NO_INTO({});
      if (into === "") throw errors.EMPTY_INTO({});
      const path = parseInto(into);
      if (path.length === 0 && lookups.length > 1) throw errors.ROOT_WITH_OTHERS({});
      const other = targets.find((item) => overlap(item.path, path));
      if (other) throw errors.INTO_OVERLAP({ into, other: other.into });
      if (path.length > 0) targets.push({ into, path });
    });
    diagnostics.push(...found);
  }
  return diagnostics;
}

/** Such a lookup fails for every message. mq-bridge does not check this. */
function checkReplies(lookups: readonly ConfiguredLookup[], children: CheckContext["children"]): readonly Diagnostic[] {
  return children.flatMap(({ path, type, output }) => {
    const lookup = lookups.find((item) => pathOf(item) === path);
    if (!lookup || !output || output.replies) return [];
    const error = errors.NEVER_REPLIES({ path: `lookup.${path}`, type });
    return [{ ...diagnostic([...lookup.at, "from"], error), level: "warning" as const }];
  });
}

function diagnose(path: Diagnostic["path"], validate: () => unknown): readonly Diagnostic[] {
  try {
    validate();
    return [];
  } catch (error) {
    if (!isMqbError(error)) throw error;
    return [diagnostic(path, error)];
  }
}

function diagnostic(path: Diagnostic["path"], { code, message, hint }: MqbError): Diagnostic {
  return { level: "error", path, code, message, ...(hint === undefined ? {} : { hint }) };
}
