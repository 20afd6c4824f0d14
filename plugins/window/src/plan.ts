import { formatPath, type JsonPath, parsePath } from "@mqb/json";
import { type Builtin, FieldsReducer, Paths, parseBuiltin } from "@mqb/reducers";
import { type Diagnostic, diagnosticOf, isMqbError, type MqbError } from "@mqb/sdk";
import { type ColumnType, readDuration } from "@mqb/sdk/tables";
import type { WindowSettings } from "./config.ts";
import { errors, invalidConfig } from "./errors.ts";

export const WINDOW_START = "window_start";

const FLOAT: ColumnType = { kind: "float", bits: 64 };
/**
 * The aggregates of a window, with the type of their result. The exact ones have as many digits as their input, so a target
 * infers their type. The decaying ones are missing, because they depend on the order of arrival.
 */
const AGGREGATES = new Map<string, ColumnType | undefined>([
  ["count", { kind: "integer", bits: 64 }],
  ["sum", undefined],
  ["min", undefined],
  ["max", undefined],
  ["last", undefined],
  ["mean", FLOAT],
  ["stddev", FLOAT],
  ["variance", FLOAT],
]);

export interface KeyField {
  /** Its name in a row. */
  readonly name: string;
  readonly path: JsonPath;
  readonly slot: number;
}

/** The options that give a stored row its meaning, each in one spelling. */
export type RowOptions = Readonly<Record<"every" | "time" | "key" | "fields", string>>;

/** The compiled options of a window. */
export interface Plan {
  readonly everyMs: number;
  readonly graceMs: number;
  /** The fields that it reads. A slot is an index of `paths.list`. */
  readonly paths: Paths;
  readonly timeSlot: number | undefined;
  readonly keys: readonly KeyField[];
  /** In the written order. */
  readonly totals: readonly { readonly name: string; readonly type: ColumnType | undefined }[];
  readonly reducer: FieldsReducer;
  readonly options: RowOptions;
}

type Attempt = <T>(path: Diagnostic["path"], compile: () => T) => T | undefined;

/** Compiles options that `checkOptions` has accepted. */
export function planOf(settings: WindowSettings): Plan {
  return compile(settings, (_, compilePart) => compilePart());
}

export function checkOptions(settings: WindowSettings): Diagnostic[] {
  const diagnostics: Diagnostic[] = [];
  compile(settings, (path, compilePart) => {
    try {
      return compilePart();
    } catch (error) {
      if (!isMqbError(error)) throw error;
      diagnostics.push(diagnosticOf(path, error));
      return undefined;
    }
  });
  return diagnostics;
}

function compile({ every, grace, time, key, fields }: WindowSettings, attempt: Attempt): Plan {
  const paths = new Paths();
  const timeSlot = time == null ? undefined : attempt(["time"], () => paths.slot(fieldPath(time)));
  const names = new Set([WINDOW_START]);
  const unique = (name: string, remedy: string): string => {
    if (names.has(name)) throw invalidConfig(`a row would have two fields named "${name}"`, remedy);
    names.add(name);
    return name;
  };

  const keys = keyPaths(key).flatMap(
    (written) =>
      attempt(["key"], (): KeyField => {
        const path = fieldPath(written);
        const name = String(path.findLast((part) => typeof part === "string") ?? written);
        return { name: unique(name, "rename one of them in an earlier edit step"), path, slot: paths.slot(path) };
      }) ?? [],
  );

  const builtins = new Map<string, Builtin & { readonly name: string }>();
  for (const [name, source] of Object.entries(fields))
    attempt(["fields", name], () =>
      builtins.set(unique(name, "give this total another name"), aggregate(name, source)),
    );
  attempt(["fields"], () => {
    if (Object.keys(fields).length === 0) throw invalidConfig("fields is empty", "write fields: { n: count }");
  });

  // Only `last` needs the time of a row's newest message.
  const isOrdered = builtins.values().some(({ name }) => name === "last");
  const unreadable = (reason: string): MqbError => errors.UNREADABLE_ROW({ reason });
  const everyMs = readDuration(every)!;
  const calls = Array.from(builtins, ([field, { name, path }]) => `${field}: ${name}(${formatPath(path ?? [])})`);
  return {
    everyMs,
    graceMs: readDuration(grace)!,
    paths,
    timeSlot,
    keys,
    totals: Array.from(builtins, ([name, builtin]) => ({ name, type: AGGREGATES.get(builtin.name) })),
    reducer: new FieldsReducer(builtins, unreadable, isOrdered, paths),
    options: {
      every: `${everyMs}ms`,
      time: timeSlot === undefined ? "" : paths.name(timeSlot),
      key: keys.map(({ path }) => formatPath(path)).join(", "),
      fields: calls.sort().join(", "),
    },
  };
}

/** A string may list several fields, as the `key` of a target does. */
export function keyPaths(key: WindowSettings["key"]): readonly string[] {
  return typeof key === "string" ? key.split(",").map((path) => path.trim()) : (key ?? []);
}

function fieldPath(written: string): JsonPath {
  if (!written.includes("${")) return parsePath(written);
  throw invalidConfig(
    `"${written}" is a template, but the option names a field of the payload`,
    "write the field's name; to use metadata, copy it to a field in an earlier edit step",
  );
}

function aggregate(field: string, source: string): Builtin & { readonly name: string } {
  const name = /^\s*(\w*)/.exec(source)![1]!;
  if (AGGREGATES.has(name)) return parseBuiltin("window", field, source);

  const reason = /^(ema|decayed)/.test(name) ? "decays, so it has no value for a window" : "is not an aggregate";
  const hint = /^av(g|erage)$/i.test(name) ? "write mean(FIELD)" : `use one of ${[...AGGREGATES.keys()].join(", ")}`;
  throw invalidConfig(`fields.${field}: ${name || source} ${reason}`, hint);
}
