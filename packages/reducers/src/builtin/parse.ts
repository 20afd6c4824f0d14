import { type JsonPath, parsePath } from "@mqb/json";
import { errors, isMqbError } from "@mqb/sdk";
import { DURATION_UNITS, readDuration } from "@mqb/sdk/tables";
import type { Builtin } from "./basic.ts";
import { Count, latest, Mean, maximum, minimum, Selected, Sum } from "./basic.ts";
import { type Decay, Decayed, Ema, Variance } from "./decay.ts";

interface Signature {
  /** The signature, for error messages. */
  readonly usage: string;
  readonly arity: number;
  create(args: readonly string[]): Builtin;
}

/** No decay. */
const NO_DECAY: Decay = { alpha: 0 };

const BUILTINS = new Map<string, Signature>([
  ["count", { usage: "count", arity: 0, create: () => new Count() }],
  ["sum", unary("sum", (path) => new Sum(path))],
  ["min", unary("min", (path) => new Selected(path, minimum))],
  ["max", unary("max", (path) => new Selected(path, maximum))],
  ["last", unary("last", (path) => new Selected(path, latest))],
  ["mean", unary("mean", (path) => new Mean(path))],
  ["stddev", unary("stddev", (path) => new Variance(path, NO_DECAY, "stddev"))],
  ["variance", unary("variance", (path) => new Variance(path, NO_DECAY, "variance"))],
  ["ema", decaying("ema", (path, decay) => new Ema(path, decay))],
  ["ema_stddev", decaying("ema_stddev", (path, decay) => new Variance(path, decay, "stddev"))],
  ["ema_variance", decaying("ema_variance", (path, decay) => new Variance(path, decay, "variance"))],
  [
    "decayed_count",
    {
      usage: "decayed_count(half-life)",
      arity: 1,
      create: ([halfLife]) => new Decayed(undefined, parseHalfLife(halfLife!)),
    },
  ],
  [
    "decayed_sum",
    {
      usage: "decayed_sum(path, half-life)",
      arity: 2,
      create: ([path, halfLife]) => new Decayed(parsePath(path!), parseHalfLife(halfLife!)),
    },
  ],
]);

/** Parses a call such as `sum(reading)`. Throws a `config` error that names the step and the field. */
export function parseBuiltin(step: string, field: string, source: string): Builtin & { readonly name: string } {
  const invalid = (reason: string): Error =>
    errors.INVALID_CONFIG({
      target: step,
      reason: `fields.${field}: "${source}" is not a built-in aggregate: ${reason}`,
    });
  const [, name, argumentList] = /^\s*([A-Za-z_]\w*)\s*(?:\(([^()]*)\)\s*)?$/.exec(source) ?? [];
  if (name === undefined) throw invalid("it must be a name, or name(input, …)");
  const signature = BUILTINS.get(name);
  if (!signature) throw invalid(`${name} is unknown; available: ${[...BUILTINS.keys()].join(", ")}`);
  const args =
    argumentList === undefined || argumentList.trim() === "" ? [] : argumentList.split(",").map((arg) => arg.trim());
  if (args.length !== signature.arity || args.includes("")) throw invalid(`${name} is written ${signature.usage}`);
  try {
    return Object.assign(signature.create(args), { name });
  } catch (error) {
    if (error instanceof ArgumentError) throw invalid(error.message);
    throw isMqbError(error) ? invalid(error.message) : error;
  }
}

class ArgumentError extends Error {}

function unary(name: string, create: (path: JsonPath) => Builtin): Signature {
  return { usage: `${name}(path)`, arity: 1, create: ([path]) => create(parsePath(path!)) };
}

function decaying(name: string, create: (path: JsonPath, decay: Decay) => Builtin): Signature {
  const usage = `${name}(path, alpha or half-life)`;
  return { usage, arity: 2, create: ([path, decay]) => create(parsePath(path!), parseDecay(decay!)) };
}

function parseDecay(text: string): Decay {
  if (!/^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(text)) return { halfLife: parseHalfLife(text) };
  const alpha = Number(text);
  if (alpha > 0 && alpha <= 1) return { alpha };
  throw new ArgumentError(`alpha is ${text}, and must be 0 < alpha <= 1; a half-life has a unit: ${text}m`);
}

function parseHalfLife(text: string): number {
  const milliseconds = readDuration(text);
  if (milliseconds === undefined)
    throw new ArgumentError(`"${text}" is not a half-life such as 5m; the units are ${DURATION_UNITS}`);
  if (milliseconds === 0) throw new ArgumentError(`the half-life "${text}" must be more than 0`);
  return milliseconds / 1000;
}
