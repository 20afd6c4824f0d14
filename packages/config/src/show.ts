import type { RoutePlan } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import type { CheckedConfiguration } from "./check.ts";
import type { Configuration } from "./document/load.ts";
import { documentPath, type RawRoute } from "./document/routes.ts";
import {
  entriesOf,
  isText,
  locationAt,
  nearestNode,
  type Path,
  pathAsWritten,
  type SourceNode,
} from "./document/source-map.ts";
import { unmarkText } from "./document/verbatim.ts";
import { keyOfPath } from "./fields/coerce.ts";
import { type Field, memberOf, membersOf } from "./fields/field.ts";
import { createSchemas } from "./fields/schemas.ts";
import { type VisitedValue, walkRoute } from "./fields/walk.ts";
import { escapedMasker } from "./redact/forms.ts";
import { isSecretName, mayBeSecretName, secretText } from "./redact/secret-names.ts";
import { nonStandardParams, redactUri } from "./redact/uri.ts";

/** One value of a resolved configuration, with secrets masked. */
export interface ShownValue {
  /** Relative to the document root. */
  readonly path: Path;
  /** A scalar, or an empty list or map; `***` for a secret, and a URL without its password. */
  readonly value: unknown;
  /** `config.yml:12:7`, `config.yml:12:7, from KAFKA_URL`, `MQB__ROUTES__A__BATCH_SIZE`, or `default`. */
  readonly origin: string;
  readonly secret: boolean;
}

const MASK = "***";
const SETTINGS: readonly (readonly [string, unknown])[] = [
  ["log_level", "info"],
  ["logger", "plain"],
];

/**
 * Lists every configuration value with its origin, in document order. Defaults follow the configured members of each
 * map. Secrets are masked.
 */
export function listValues(configuration: Configuration, checked: CheckedConfiguration): readonly ShownValue[] {
  return new ValueLister(configuration, checked).list();
}

interface ValueInfo {
  readonly value: unknown;
  readonly field?: Field;
  readonly isSecret: boolean;
}

class ValueLister {
  private readonly configuration: Configuration;
  private readonly values: ShownValue[] = [];
  /** Schema information for route values, keyed by document path. */
  private readonly info = new Map<string, ValueInfo>();
  /** Defaulted route options, keyed by route path. */
  private readonly options = new Map<string, readonly (readonly [string, unknown])[]>();
  /** Strings that are secret in any field are masked in all fields. */
  private readonly secrets: Set<string>;
  private maskers: readonly ((text: string) => string)[] = [];
  /** The values that variables have provided, as `NAME=value`. */
  private readonly usedVariables: ReadonlySet<string>;
  private readonly routes: ReadonlySet<string>;
  /** Names that are never masked. */
  private readonly names: ReadonlySet<string>;

  constructor(configuration: Configuration, checked: CheckedConfiguration) {
    this.configuration = configuration;
    this.secrets = new Set(configuration.secrets);
    this.usedVariables = new Set(variablesIn(configuration.sourceMap));
    this.routes = new Set(configuration.routes.map((route) => keyOfPath(route.path)));
    const { registry } = checked;
    const own = [...registry.names("endpoint"), ...registry.names("middleware")];
    this.names = new Set([...own, ...configuration.routes.map(({ name }) => name)]);
    const schemas = createSchemas();
    const classify = (route: RawRoute, config: unknown): void =>
      walkRoute(config, checked.registry, schemas, (item) => this.classify(route, item));
    for (const route of configuration.routes) {
      const checkedRoute = checked.routes.find((item) => item.name === route.name);
      const expansion = checkedRoute?.expansion;
      if (expansion) {
        classify(route, route.config);
        walkRoute(expansion.config, registry, schemas, (item) => this.classifyExpanded({ ...route, expansion }, item));
      } else classify(route, checkedRoute?.config ?? route.config);
      if (checkedRoute) this.options.set(keyOfPath(route.path), optionsOf(route, checkedRoute.plan));
    }
    for (const { name, path, endpoint } of configuration.publishers) {
      const route = { name, path, enabled: true, config: undefined, sides: { output: path } };
      classify(route, { output: checked.endpoints[name] ?? endpoint });
    }
  }

  list(): readonly ShownValue[] {
    const { document } = this.configuration;
    // Longest first, because one secret may contain another.
    const secrets = [...this.secrets].map(unmarkText).sort((a, b) => b.length - a.length);
    this.maskers = secrets.map(escapedMasker);

    this.walk(document, [], false);
    for (const [key, value] of SETTINGS) {
      if (!isMap(document) || document[key] === undefined) this.add([key], value, "default", false);
    }
    return this.values;
  }

  private classify(route: RawRoute, { path, value, field, owner, isSecret: isMarkedSecret }: VisitedValue): void {
    // An unknown field may be a misspelled password field.
    const isSecret = isMarkedSecret || (owner !== undefined && !field);
    const text = isMarkedSecret ? secretText(value, String(path.at(-1))) : undefined;
    if (text !== undefined && text.length > 3) this.secrets.add(text);
    const key = keyOfPath(documentPath(route, path));
    const before = this.info.get(key);
    const secret = isSecret || (before?.isSecret ?? false);
    this.info.set(key, { value, ...(field ? { field } : {}), isSecret: secret });
  }

  /** Only the long form has the secrets inside a URI, the converted values, and the defaults of the short form. */
  private classifyExpanded(route: RawRoute, { path, value, owner, isSecret }: VisitedValue): void {
    const text = isSecret ? secretText(value, String(path.at(-1))) : undefined;
    if (text !== undefined && text.length > 3) this.secrets.add(text);

    const isOption = path.length === 1 || (owner !== undefined && owner.path.length > 0);
    if (!isOption || typeof value === "object") return;
    const key = keyOfPath(documentPath(route, path));
    const written = this.info.get(key);
    if (!written || typeof value !== "string") this.info.set(key, { isSecret, ...written, value });
  }

  private walk(written: unknown, path: Path, inherited: boolean): void {
    const info = this.info.get(keyOfPath(path));
    const name = path.at(-1);
    // A route name does not make its contents secret.
    const isNamed =
      typeof name === "string" &&
      !this.routes.has(keyOfPath(path)) &&
      (isSecretName(name) || (!info?.field && mayBeSecretName(name)));
    const isSecret = inherited || isNamed || (info?.isSecret ?? false) || this.isUnusedVariable(path, written);
    if (isMap(written) || Array.isArray(written)) {
      const entries = entriesOf(written);
      for (const [key, value] of entries) this.walk(value, [...path, key], isSecret);
      if (entries.length === 0) this.add(path, written, originOf(this.configuration, path), false);
      if (isMap(written)) this.defaults(written, path, info?.field, isSecret);
      return;
    }
    // Show the coerced value of a substituted string.
    const value = info && typeof info.value !== "object" ? info.value : written;
    this.add(path, value ?? null, originOf(this.configuration, path), isSecret);
  }

  /** Only the fields that use a variable tell whether it is a secret. */
  private isUnusedVariable(path: Path, value: unknown): boolean {
    const isVariable = path.length === 2 && (path[0] === "env_vars" || path[0] === "envVars");
    return isVariable && !this.usedVariables.has(`${path[1]}=${String(value)}`);
  }

  private defaults(written: Record<string, unknown>, path: Path, field: Field | undefined, isSecret: boolean): void {
    for (const [key, value] of this.options.get(keyOfPath(path)) ?? [])
      this.add([...path, key], value, "default", false);
    if (!field) return;
    for (const key of membersOf(field)) {
      if (Object.hasOwn(written, key)) continue;
      const member = memberOf(field, key);
      const fallback = this.info.get(keyOfPath([...path, key]))?.value ?? member?.fallback;
      if (!member || fallback === undefined) continue;
      this.add([...path, key], fallback, "default", isSecret || member.isSecret);
    }
  }

  private add(path: Path, value: unknown, origin: string, isSecret: boolean): void {
    const secret = isSecret && value !== null && value !== "";
    const displayPath = pathAsWritten(this.configuration.sourceMap, path, (key) => this.names.has(key));
    this.values.push({ path: displayPath, value: secret ? MASK : this.redact(value), origin, secret });
  }

  private redact(value: unknown): unknown {
    if (typeof value !== "string") return value;
    // Known secrets come first, because `redactUri` would leave the part of one that follows a quote or a space.
    let text = unmarkText(value);
    for (const secret of nonStandardParams(text)) text = text.replace(`=${secret}`, `=${MASK}`);
    for (const mask of this.maskers) text = mask(text);
    return redactUri(text);
  }
}

function variablesIn({ substitution, keySubstitution, children }: SourceNode): string[] {
  const parts = [...(substitution?.parts ?? []), ...(keySubstitution?.parts ?? [])];
  return [...parts.map(({ name, text }) => `${name}=${text}`), ...[...children.values()].flatMap(variablesIn)];
}

/** The route options defaulted by the host and core. */
function optionsOf(route: RawRoute, plan: RoutePlan | undefined): readonly (readonly [string, unknown])[] {
  if (!plan || !isMap(route.config)) return [];
  const written = route.config;
  const { options } = plan;
  const all: readonly (readonly [string, unknown])[] = [
    ["concurrency", options.concurrency],
    ["batch_size", options.batchSize],
    ["commit_concurrency_limit", options.commitConcurrencyLimit],
    ["startup_timeout_ms", options.startupTimeoutMs],
    ["reconnect_interval_ms", options.reconnectIntervalMs],
    ["empty_batch_delay_ms", options.emptyBatchDelayMs],
    ["max_in_flight_bytes", options.maxInFlightBytes],
    ["max_attempts", options.maxAttempts],
    ["exit_on_empty", options.exitOnEmpty],
    ["allow_fault_injection", options.allowFaultInjection],
  ];
  return all.filter(([key]) => (written[key] ?? null) === null);
}

/** Describes where the value at a path was set, or returns `default`. */
export function originOf(configuration: Pick<Configuration, "sourceMap">, path: Path): string {
  const { sourceNode, found } = nearestNode(configuration.sourceMap, path);
  return found ? describeOrigin(sourceNode) : "default";
}

function describeOrigin(sourceNode: SourceNode): string {
  const { source, substitution } = sourceNode;
  const variables = substitution?.variables ?? [];
  const from = variables.length > 0 ? `, from ${variables.join(", ")}` : "";
  if (!isText(source)) return `${source.name}${from}`;
  const { line, column } = locationAt(source, sourceNode.value);
  return `${source.name}:${line}:${column}${from}`;
}
