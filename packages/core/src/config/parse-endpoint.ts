import type { Side } from "../contract/context.ts";
import type { Registry } from "../plugin/registry.ts";
import { nearest, suggest } from "./nearest.ts";
import type { Path } from "../util/path.ts";
import type { Problems } from "./problems.ts";
import { isMap, typeName } from "../util/value-type.ts";

/** The name, raw configuration and config path of an endpoint or middleware. */
export interface Parsed {
  readonly name: string;
  readonly config: unknown;
  /** Path of the configuration, from the endpoint. */
  readonly path: Path;
}

export interface ParsedEndpoint {
  /** `undefined` if the endpoint type is missing or ambiguous. */
  readonly transport: Parsed | undefined;
  /** In written order. */
  readonly middlewares: readonly Parsed[];
}

type Named = "endpoint" | "middleware";

/** The default output, which discards messages. Its URI is accepted too, so that `"null:"` is valid in every form. */
const DISCARD = "null";

/** Splits an endpoint into its type and middlewares and reports structural errors. */
export function parseEndpoint(raw: unknown, side: Side, known: Registry, report: Problems): ParsedEndpoint | undefined {
  if (raw === null || raw === undefined || raw === DISCARD || raw === `${DISCARD}:`)
    return { transport: discard, middlewares: [] };
  if (!isMap(raw)) {
    const message = `an endpoint is a map with one endpoint key, not ${typeName(raw)}`;
    const isUri = typeof raw === "string" && /[:./]/.test(raw);
    const hint = isUri
      ? 'a URI belongs to the short form: write the route with "from", "steps" and "to"'
      : "e.g. { memory: { topic: a } }";
    return report.error("MQB_CONFIG_TYPE", message, hint);
  }
  const transport = parseTransport(raw, side, known, report);
  return { transport, middlewares: parseMiddlewares(raw["middlewares"], report.at("middlewares")) };
}

const discard: Parsed = { name: DISCARD, config: {}, path: [] };

function parseTransport(
  raw: Record<string, unknown>,
  side: Side,
  registry: Registry,
  report: Problems,
): Parsed | undefined {
  const keys = Object.keys(raw).filter((key) => key !== "middlewares");
  const [name] = keys;
  if (keys.length > 1) {
    const message = `an endpoint has one type, but found ${quoted(keys)}`;
    return report.error("MQB_CONFIG_TWO_ENDPOINTS", message, misplaced(keys, side, registry));
  }
  if (name !== undefined) return parseEntry(name, raw[name], [], report);
  if (side === "output") return discard;
  return report.error("MQB_CONFIG_NO_ENDPOINT", "an input names an endpoint type", "e.g. { memory: { topic: a } }");
}

function parseMiddlewares(raw: unknown, problems: Problems): Parsed[] {
  const parsed: Parsed[] = [];
  for (const [position, entry] of listEntries(raw, problems)) {
    const at = ["middlewares", position];
    const keys = isMap(entry) ? Object.keys(entry) : [];
    if (typeof entry === "string") parsed.push({ name: entry, config: undefined, path: at });
    else if (keys.length === 1) {
      const name = keys[0]!;
      const one = parseEntry(name, (entry as Record<string, unknown>)[name], at, problems.at(position));
      if (one) parsed.push(one);
    } else {
      const none = `a middleware is a map with its name as the one key, not ${typeName(entry)}`;
      const multipleKeys = `an entry of "middlewares" has one key, but found ${quoted(keys)}`;
      const [message, hint] =
        keys.length === 0 ? [none] : [multipleKeys, "start each middleware with a `-` of its own"];
      problems.at(position).error("MQB_CONFIG_TYPE", message, hint);
    }
  }
  return parsed;
}

function listEntries(raw: unknown, problems: Problems): [string | number, unknown][] {
  if (Array.isArray(raw)) return raw.map((entry, i) => [i, entry]);
  const isEmpty = isMap(raw) && Object.keys(raw).length === 0;
  if (raw === undefined || raw === null || isEmpty) return [];
  problems.error("MQB_CONFIG_TYPE", `"middlewares" is a list`, "write each one as `- name: { … }`");
  return [];
}

/** Parses `name: config` or the equivalent `custom: { name, config }`. */
function parseEntry(key: string, value: unknown, path: Path, problems: Problems): Parsed | undefined {
  if (key !== "custom") return { name: key, config: value, path: [...path, key] };
  const report = problems.at(key);
  if (!isMap(value))
    return report.error("MQB_CONFIG_TYPE", `"custom" is a map of "name" and "config", not ${typeName(value)}`);
  const { name, config, ...others } = value;
  for (const other of Object.keys(others))
    report.at(other).error("MQB_CONFIG_UNKNOWN_FIELD", `"custom" has no field "${other}"`, "it has: name, config");
  if (config === undefined)
    report.at("config").error("MQB_CONFIG_MISSING", `"custom" needs the field "config"`, "write {} for an empty one");
  if (typeof name !== "string")
    return report.at("name").error("MQB_CONFIG_MISSING", `"custom" needs the field "name", a string`);
  return { name, config, path: [...path, key, "config"] };
}

function misplaced(keys: readonly string[], side: Side, registry: Registry): string {
  const typo = keys.find((key) => nearest(key, ["middlewares"]));
  if (typo !== undefined) return `did you mean "middlewares" by "${typo}"?`;
  const [known, second] = keys.filter((key) => registry.endpoint(key) ?? registry.packageFor("endpoint", key));
  if (known === undefined) return "options belong inside the endpoint's type, as in { file: { path: a.jsonl } }";
  if (second !== undefined)
    return `keep one, or ${side === "input" ? "write a route for each" : "list them under fanout"}`;
  const nestingHint = (key: string): string => `"${key}" is not an endpoint; does it belong inside "${known}"?`;
  return keys.flatMap((key) => (key === known ? [] : nestingHint(key))).join(" ");
}

/** Reports an unknown name, suggesting a package to install or a similar name. */
export function reportUnknown(what: Named, name: string, registry: Registry, problems: Problems): undefined {
  const code = what === "endpoint" ? "MQB_CONFIG_UNKNOWN_ENDPOINT" : "MQB_CONFIG_UNKNOWN_MIDDLEWARE";
  const provider = registry.packageFor(what, name);
  if (provider) return problems.error(code, `the ${what} "${name}" is not installed`, `install ${provider}`);
  const known = registry.names(what);
  const noPlugin = `pass the plugin that provides it to createRegistry; the basic ${what}s are in @mqb/standard`;
  return problems.error(code, `unknown ${what} "${name}"`, known.length === 0 ? noPlugin : suggest(name, known));
}

function quoted(keys: readonly string[]): string {
  return keys.map((key) => `"${key}"`).join(" and ");
}
