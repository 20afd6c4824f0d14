import { type CheckContext, type Diagnostic, isMqbError, type MqbError, systemClock } from "@mqb/core/plugin";
import type { JsonPath } from "@mqb/json";
import type { LookupSettings } from "./config.ts";
import { errors } from "./errors.ts";
import { overlap, parseInto } from "./into.ts";
import { Keys } from "./key.ts";
import { type ConfiguredLookup, pathOf, configuredLookups } from "./configured-lookups.ts";
import { compiler } from "./templates.ts";

const OF_FROM = ["into", "metadata", "payload", "cache"] as const;

/** Reports invalid combinations of options. */
export function check(settings: LookupSettings, { children }: CheckContext): readonly Diagnostic[] {
  const lookups = configuredLookups(settings);
  if (lookups.length === 0) return [finding([], errors.NO_FROM({}))];
  const stray = settings.from == null ? OF_FROM.filter((field) => settings[field] != null) : [];
  return [
    ...stray.map((field) => finding([field], errors.WITHOUT_FROM({ field }))),
    ...lookups.flatMap(checkTemplates),
    ...checkTargets(lookups, settings.into == null),
    ...checkReplies(lookups, children),
  ];
}

function checkTemplates({ settings, at }: ConfiguredLookup): readonly Diagnostic[] {
  const { metadata, payload, cache } = settings;
  const compile = compiler({ clock: systemClock, session: new Map() }, "");
  return [
    ...Object.entries(metadata ?? {}).flatMap(([key, text]) => faults([...at, "metadata", key], () => compile(text))),
    ...(payload == null ? [] : faults([...at, "payload"], () => compile(payload))),
    ...(cache == null ? [] : faults([...at, "cache", "key"], () => new Keys(cache.key, compile))),
  ];
}

function checkTargets(lookups: readonly ConfiguredLookup[], noInto: boolean): readonly Diagnostic[] {
  const findings: Diagnostic[] = [];
  const taken: { readonly into: string; readonly path: JsonPath }[] = [];
  for (const { settings, at } of lookups) {
    const { into } = settings;
    const where = [...at, "into"];
    const found = faults(where, () => {
      if (at.length === 0 && noInto) throw errors.NO_INTO({});
      if (into === "") throw errors.EMPTY_INTO({});
      const path = parseInto(into);
      if (path.length === 0 && lookups.length > 1) throw errors.ROOT_BESIDE_OTHERS({});
      const other = taken.find((one) => overlap(one.path, path));
      if (other) throw errors.INTO_TWICE({ into, other: other.into });
      if (path.length > 0) taken.push({ into, path });
    });
    findings.push(...found);
  }
  return findings;
}

/** Such a lookup fails for every message. mq-bridge does not check this. */
function checkReplies(lookups: readonly ConfiguredLookup[], children: CheckContext["children"]): readonly Diagnostic[] {
  return children.flatMap(({ path, type, output }) => {
    const own = lookups.find((one) => pathOf(one) === path);
    if (!own || !output || output.replies) return [];
    const error = errors.NEVER_REPLIES({ path: `lookup.${path}`, type });
    return [{ ...finding([...own.at, "from"], error), level: "warning" as const }];
  });
}

function faults(path: Diagnostic["path"], make: () => unknown): readonly Diagnostic[] {
  try {
    make();
    return [];
  } catch (error) {
    if (!isMqbError(error)) throw error;
    return [finding(path, error)];
  }
}

function finding(path: Diagnostic["path"], { code, message, hint }: MqbError): Diagnostic {
  return { level: "error", path, code, message, ...(hint === undefined ? {} : { hint }) };
}
