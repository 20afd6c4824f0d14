import { isMqbError } from "@mqb/core/plugin";
import { type JsonPath, parsePath } from "@mqb/json";
import { errors } from "../errors.ts";
import type { Builtin } from "./builtin.ts";
import { type Decay, Decayed, Ema, Variance } from "./decay.ts";
import { Count, greatest, least, Mean, newest, Selected, Sum } from "./plain.ts";

interface Form {
  /** The signature, for error messages. */
  readonly form: string;
  readonly inputs: number;
  make(inputs: readonly string[]): Builtin;
}

/** In seconds. */
const UNITS: Readonly<Record<string, number>> = { ms: 0.001, s: 1, m: 60, h: 3600, d: 86_400 };

/** No decay. */
const NEVER: Decay = { alpha: 0 };

const FORMS = new Map<string, Form>([
  ["count", { form: "count", inputs: 0, make: () => new Count() }],
  ["sum", of("sum", (path) => new Sum(path))],
  ["min", of("min", (path) => new Selected(path, least))],
  ["max", of("max", (path) => new Selected(path, greatest))],
  ["last", of("last", (path) => new Selected(path, newest))],
  ["mean", of("mean", (path) => new Mean(path))],
  ["stddev", of("stddev", (path) => new Variance(path, NEVER, "stddev"))],
  ["variance", of("variance", (path) => new Variance(path, NEVER, "variance"))],
  ["ema", decayOf("ema", (path, decay) => new Ema(path, decay))],
  ["ema_stddev", decayOf("ema_stddev", (path, decay) => new Variance(path, decay, "stddev"))],
  ["ema_variance", decayOf("ema_variance", (path, decay) => new Variance(path, decay, "variance"))],
  [
    "decayed_count",
    {
      form: "decayed_count(half-life)",
      inputs: 1,
      make: ([halfLife]) => new Decayed(undefined, readHalfLife(halfLife!)),
    },
  ],
  [
    "decayed_sum",
    {
      form: "decayed_sum(path, half-life)",
      inputs: 2,
      make: ([path, halfLife]) => new Decayed(readPath(path!), readHalfLife(halfLife!)),
    },
  ],
]);

/** Parses a call such as `sum(reading)`. Throws a `config` error that names the field. */
export function parseBuiltin(field: string, written: string): Builtin {
  const invalid = (reason: string): Error => errors.FIELD({ field, written, reason });
  const [, name, inside] = /^\s*([A-Za-z_]\w*)\s*(?:\(([^()]*)\)\s*)?$/.exec(written) ?? [];
  if (name === undefined) throw invalid("it must be a name, or name(input, …)");
  const form = FORMS.get(name);
  if (!form) throw invalid(`${name} is unknown; there are: ${[...FORMS.keys()].join(", ")}`);
  const inputs = inside === undefined || inside.trim() === "" ? [] : inside.split(",").map((input) => input.trim());
  if (inputs.length !== form.inputs || inputs.includes("")) throw invalid(`${name} is written ${form.form}`);
  try {
    return form.make(inputs);
  } catch (error) {
    if (error instanceof SyntaxProblem) throw invalid(error.message);
    throw isMqbError(error) ? invalid(error.message) : error;
  }
}

class SyntaxProblem extends Error {}

function of(name: string, make: (path: JsonPath) => Builtin): Form {
  return { form: `${name}(path)`, inputs: 1, make: ([path]) => make(readPath(path!)) };
}

function decayOf(name: string, make: (path: JsonPath, decay: Decay) => Builtin): Form {
  const form = `${name}(path, alpha or half-life)`;
  return { form, inputs: 2, make: ([path, decay]) => make(readPath(path!), parseDecay(decay!)) };
}

function readPath(text: string): JsonPath {
  return parsePath(text);
}

function parseDecay(text: string): Decay {
  if (!/^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(text)) return { halfLife: readHalfLife(text) };
  const alpha = Number(text);
  if (alpha > 0 && alpha <= 1) return { alpha };
  throw new SyntaxProblem(`alpha is ${text}, and must be 0 < alpha <= 1; a half-life has a unit: ${text}m`);
}

function readHalfLife(text: string): number {
  const [, amount, unit] = /^(\d+(?:\.\d+)?)\s*([A-Za-z]*)$/.exec(text) ?? [];
  const units = Object.keys(UNITS).join(", ");
  if (amount === undefined) throw new SyntaxProblem(`"${text}" is not a half-life such as 5m; the units are ${units}`);
  const size = Object.hasOwn(UNITS, unit!) ? UNITS[unit!]! : undefined;
  if (size === undefined) throw new SyntaxProblem(`the half-life "${text}" needs one of the units ${units}`);
  const seconds = Number(amount) * size;
  if (!(seconds > 0 && Number.isFinite(seconds)))
    throw new SyntaxProblem(`the half-life "${text}" must be more than 0`);
  return seconds;
}
