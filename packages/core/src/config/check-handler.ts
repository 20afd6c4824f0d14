import type { BatchHandler, Handler, HandlerModule, HandlerOptions, KeyReader } from "../contract/handler.ts";
import { describeError } from "../errors/mqb-error.ts";
import type { Registry } from "../plugin/registry.ts";
import { suggest } from "./nearest.ts";
import type { Problems } from "./problems.ts";
import { MAX_TIMER } from "./route-options.ts";
import { isMap, typeName } from "../util/value-type.ts";

/** The validated `handler` of a route. Exactly one of `run` and `module` is set. */
export interface HandlerPlan {
  readonly run: Handler | BatchHandler | undefined;
  readonly module: HandlerModule | undefined;
  readonly isBatch: boolean;
  /** As configured. */
  readonly key: HandlerOptions["key"];
  /** Reads the configured key, or else the source's. Absent if there is neither. */
  readonly keyOf: KeyReader | undefined;
  readonly timeoutMs: number | undefined;
  readonly deterministic: boolean;
}

type Requirement = readonly [isMet: (value: unknown) => boolean, description: string];

const FLAG: Requirement = [(value) => typeof value === "boolean", "true or false"];
const NAME: Requirement = [isName, "a string that is not empty"];
const OPTIONS: Readonly<Record<string, Requirement>> = {
  key: [(value) => isName(value) || typeof value === "function", "a field, a template or a function of the message"],
  timeout_ms: [isTimeout, `an integer from 1 to ${MAX_TIMER}`],
  deterministic: FLAG,
};
const FUNCTION_FIELDS = { run: [isHandler, "a function or a batch handler"] satisfies Requirement, ...OPTIONS };
const MODULE_FIELDS = { file: NAME, export: NAME, batch: FLAG, pure: FLAG, ...OPTIONS };

/** The key of the messages for which a configured key has no value. */
const MISSING_KEY = "";

/** The fields of a handler after validation. `null` selects the default. */
type Fields = HandlerOptions & Partial<HandlerModule> & { readonly run?: Handler | BatchHandler };

type Key = NonNullable<HandlerOptions["key"]>;

/** Validates the `handler` field of a route. It imports nothing. Returns `undefined` if there is none, or it is invalid. */
export function checkHandler(raw: unknown, registry: Registry, problems: Problems): HandlerPlan | undefined {
  const fields = raw == null ? undefined : readFields(raw, problems);
  if (!fields) return undefined;

  const { run, file, key, batch = false, pure = false } = fields;
  return {
    run,
    module: file === undefined ? undefined : { file, export: fields.export ?? "default", batch, pure },
    isBatch: run ? typeof run !== "function" : batch,
    key,
    keyOf: key === undefined ? undefined : configuredKey(key, registry, problems.at("key")),
    timeoutMs: fields.timeout_ms,
    deterministic: fields.deterministic ?? false,
  };
}

/** Uses the source's key if the handler has none configured. See `InputCapabilities.orderKeys`. */
export function withDefaultKey(handler: HandlerPlan, orderKeys: readonly string[] | undefined): HandlerPlan {
  return handler.keyOf || !orderKeys ? handler : { ...handler, keyOf: orderKeyReader(orderKeys) };
}

/** Reads the first of these metadata keys that a message has. */
export function orderKeyReader(orderKeys: readonly string[]): KeyReader {
  return (batch, index) => {
    const metadata = batch.metadata(index);
    const name = orderKeys.find((candidate) => metadata.has(candidate));
    return name === undefined ? undefined : metadata.get(name);
  };
}

function readFields(raw: unknown, problems: Problems): Fields | undefined {
  if (isName(raw)) return { file: raw };
  if (isHandler(raw) && !hasOptions(raw)) return { run: raw };

  if (!isMap(raw) || (raw["run"] == null && raw["file"] == null)) {
    const actual = isMap(raw) ? "a map without them" : typeName(raw);
    const message = `a handler is a function, the path of a module, or a map with "run" or "file", not ${actual}`;
    return problems.error("MQB_CONFIG_TYPE", message);
  }

  const known: Readonly<Record<string, Requirement>> = raw["run"] == null ? MODULE_FIELDS : FUNCTION_FIELDS;
  const entries = Object.entries(raw).filter(([, value]) => value != null);
  const problemsBefore = problems.list.length;

  for (const [name, value] of entries) {
    if (!Object.hasOwn(known, name)) {
      const hint = name === "concurrency" ? "set concurrency on the route" : suggest(name, Object.keys(known));
      problems.at(name).error("MQB_CONFIG_UNKNOWN_FIELD", `this handler has no field "${name}"`, hint);
      continue;
    }
    const [isMet, description] = known[name]!;
    if (!isMet(value)) problems.at(name).error("MQB_CONFIG_VALUE", `"${name}" must be ${description}`);
  }
  return problems.list.length === problemsBefore ? Object.fromEntries(entries) : undefined;
}

/** Compiles a `key`. The messages for which it has no value share one key. */
export function configuredKey(key: Key, registry: Registry, problems: Problems): KeyReader | undefined {
  const read: KeyReader | undefined =
    typeof key === "string" ? compileKey(key, registry, problems) : (batch, index) => key(batch.at(index))?.toString();
  if (!read) return undefined;

  return (batch, index) => {
    try {
      return read(batch, index) ?? MISSING_KEY;
    } catch {
      // Treat an unreadable key as missing. The handler then decides whether the message is invalid.
      return MISSING_KEY;
    }
  };
}

function compileKey(key: string, registry: Registry, problems: Problems): KeyReader | undefined {
  const keys = registry.service("keys");
  if (!keys) return problems.error("MQB_CONFIG_VALUE", "a key that is not a function needs the plugin @mqb/standard");

  try {
    return keys.compile(key);
  } catch (error) {
    return problems.error("MQB_CONFIG_VALUE", describeError(error));
  }
}

function isHandler(value: unknown): value is Handler | BatchHandler {
  return typeof value === "function" || (isMap(value) && typeof value["batch"] === "function");
}

/** Detects `{ ...batchHandler, key }`, whose options would be ignored. An instance of a class may have such members. */
function hasOptions(handler: Handler | BatchHandler): boolean {
  return Object.getPrototypeOf(handler) === Object.prototype && Object.keys(OPTIONS).some((name) => name in handler);
}

function isName(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}

function isTimeout(value: unknown): boolean {
  return typeof value === "number" && Number.isInteger(value) && value >= 1 && value <= MAX_TIMER;
}
