import { type JsonPath, parsePath } from "@mqb/json";
import { type Builtin, FieldsReducer, parseBuiltin, Paths, type Reducer } from "@mqb/reducers";
import { type Clock, isMqbError, type MqbError, type MqbErrorOptions } from "@mqb/sdk";
import type { ExpressionCompiler } from "@mqb/sdk/unstable";
import type { Entry } from "./aggregator.ts";
import type { AggregateSettings, EntrySettings } from "./config.ts";
import { errors, invalidConfig } from "./errors.ts";
import { compileKey, type Key } from "./key.ts";
import { ExpressionReducer } from "./expression.ts";

export interface Entries {
  readonly entries: readonly Entry[];
  readonly paths: Paths;
  /** The slot of the `time` field, or -1. */
  readonly timeSlot: number;
}

/** Receives each error with its config path. Throw to stop at the first. */
type ReportError = (error: MqbError, path: readonly (string | number)[]) => void;

/** Compiles the valid entries and reports the others. */
export function compileEntries(
  settings: AggregateSettings,
  clock: Clock,
  onError: ReportError,
  expressions: () => ExpressionCompiler,
): Entries {
  const compiler = new EntryCompiler(settings, clock, onError, expressions);
  return compiler.compile();
}

type EntryInput = { readonly [K in keyof EntrySettings]?: EntrySettings[K] | null | undefined };

class EntryCompiler {
  private readonly settings: AggregateSettings;
  private readonly clock: Clock;
  private readonly onError: ReportError;
  private readonly expressions: () => ExpressionCompiler;
  private readonly paths = new Paths();
  private readonly entries: Entry[] = [];

  constructor(settings: AggregateSettings, clock: Clock, onError: ReportError, expressions: () => ExpressionCompiler) {
    this.settings = settings;
    this.clock = clock;
    this.onError = onError;
    this.expressions = expressions;
  }

  compile(): Entries {
    const { key, entries, time } = this.settings;
    const timePath = time == null ? undefined : this.attempt(["time"], () => parsePath(time));
    const timeSlot = timePath ? this.paths.slot(timePath) : -1;
    if (key != null) this.add(this.settings, []);
    else this.checkWithoutKey();
    for (const [index, entry] of (entries ?? []).entries()) this.add(entry, ["entries", index]);
    return { entries: this.entries, paths: this.paths, timeSlot };
  }

  private checkWithoutKey(): void {
    const { entries } = this.settings;
    if ((entries ?? []).length === 0) {
      this.onError(
        invalidConfig("nothing to compute: neither aggregate.key nor aggregate.entries is set", {
          hint: "set `key`, `into` and `fields` or `expression`, or a list of such entries",
        }),
        [],
      );
      return;
    }
    for (const field of ["expression", "fields", "output", "into", "emit"] as const) {
      if (this.settings[field] != null)
        this.onError(
          invalidConfig(`aggregate.${field} belongs to an aggregate with a key, and aggregate.key is missing`),
          [field],
        );
    }
  }

  private add(input: EntryInput, at: readonly (string | number)[]): void {
    const { key, into, emit, fields, expression, output } = input;
    const previous = emit === "previous";
    if (into == null) {
      this.onError(
        invalidConfig("aggregate.key is set without aggregate.into, the field for the result", {
          hint: "`into` is a field of the payload, such as `sensor` or `features.sensor`",
        }),
        at,
      );
      return;
    }
    const compiledKey = this.attempt<Key>([...at, "key"], () => compileKey(key!, this.paths, this.clock));
    const path = this.attempt([...at, "into"], () => this.intoPath(into));
    const reducer = this.reducer(into, previous, { fields, expression, output }, at);
    if (!compiledKey || !path || !reducer) return;
    const slot = this.paths.slot(path.slice(0, 1));
    const parents = path.slice(0, -1).map((_, steps) => this.paths.slot(path.slice(0, steps + 1)));
    this.entries.push({ into, path, key: compiledKey, reducer, previous, slot, parents });
  }

  private reducer(
    into: string,
    previous: boolean,
    { fields, expression, output }: Pick<EntryInput, "fields" | "expression" | "output">,
    at: readonly (string | number)[],
  ): Reducer | undefined {
    if (fields != null && expression != null)
      return this.reject(
        invalidConfig("expression and fields cannot be combined", {
          hint: "write two entries with the same key and different `into`",
        }),
        [...at, "expression"],
      );
    if (fields != null) {
      if (Object.keys(fields).length === 0) return this.reject(nothingToCompute(), [...at, "fields"]);
      if (output != null)
        return this.reject(
          invalidConfig("output applies to an expression and cannot be combined with fields", {
            hint: "remove `output`, or compute the state with `expression`",
          }),
          [...at, "output"],
        );
      return this.fields(fields, into, at);
    }
    if (expression == null) return this.reject(nothingToCompute(), at);
    const compiler = this.expressions();
    const compile = (source: string) => compiler.computation(source, ["state"], { lenient: this.settings.lenient });
    if (output != null && !this.attempt([...at, "output"], () => compile(output))) return undefined;
    const create = (): Reducer => new ExpressionReducer(expression, output ?? undefined, into, previous, compile);
    return this.attempt([...at, "expression"], create);
  }

  private fields(
    input: Readonly<Record<string, string>>,
    into: string,
    at: readonly (string | number)[],
  ): Reducer | undefined {
    const builtins = new Map<string, Builtin>();
    let valid = true;
    for (const [name, text] of Object.entries(input)) {
      const builtin = this.attempt([...at, "fields", name], () => parseBuiltin("aggregate", name, text));
      if (builtin) builtins.set(name, builtin);
      else valid = false;
    }
    const unreadable = (reason: string, options: MqbErrorOptions): Error => errors.STATE({ into, reason }, options);
    return valid
      ? (new FieldsReducer(builtins, unreadable, this.settings.time != null, this.paths) as Reducer)
      : undefined;
  }

  private intoPath(into: string): JsonPath {
    const path = parsePath(into);
    const invalid = (reason: string): Error => invalidConfig(`into "${into}" ${reason}`);
    if (path.some((step) => typeof step === "number")) throw invalid("must name a field, not an array index");
    const same = (other: Entry): boolean =>
      other.path.length === path.length && other.path.every((step, i) => step === path[i]);
    if (this.entries.some(same)) throw invalid("is the field of another entry too");
    return path;
  }

  private attempt<T>(path: readonly (string | number)[], compile: () => T): T | undefined {
    try {
      return compile();
    } catch (error) {
      if (!isMqbError(error)) throw error;
      return this.reject(error, path);
    }
  }

  private reject(error: MqbError, path: readonly (string | number)[]): undefined {
    this.onError(error, path);
    return undefined;
  }
}

function nothingToCompute(): MqbError {
  const hint = "`fields: { n: count, total: sum(amount) }` or `expression: ...`";
  return invalidConfig("either expression or fields is required", { hint });
}
