import type { OutputCapabilities } from "@mqb/sdk";
import * as z from "zod";

const [SPACE, QUOTE, DOT, ZERO, NINE, COLON, LETTER_T, LETTER_Z] = [32, 34, 46, 48, 57, 58, 84, 90];
const FRACTION_DIGITS = 6;
/** The length of `hh:mm:ss`. */
const CLOCK_LENGTH = 8;

/** The schemas of the options that choose the form of a database's values. */
export const valueOptionSchemas = {
  timestamps: z.enum(["text", "rfc3339"]).nullish().meta({
    default: "text",
    description:
      "The format of the timestamps that are read from PostgreSQL, MySQL and MariaDB. `text` is the server's own, such as `2024-01-02 03:04:05`. `rfc3339` is `2024-01-02T03:04:05.000000Z`, without the `Z` for a type that has no time zone.",
  }),
  value_format: z.enum(["standard", "mq_bridge"]).nullish().meta({
    description:
      "How database values are converted to and from JSON. With `standard`, a value has the same JSON however it is read, and a target rejects a number or time that its column would round. `mq_bridge` converts as mq-bridge does: for example, `char(n)` loses its padding, `bytea` in a change stream is Base64, and the database rounds a decimal or a time to the precision of its column. Default: `standard`. In mq-bridge syntax it is `mq_bridge`, unless the route applies change events or writes them to SQL columns.",
  }),
};

/** How a reader writes values as JSON. */
export interface ValueOptions {
  /** `timestamps: rfc3339`. */
  readonly rfc3339: boolean;
  /** `value_format: mq_bridge`. */
  readonly mqBridge?: boolean;
}

export interface ValueConfig {
  readonly timestamps?: "text" | "rfc3339" | null | undefined;
  readonly value_format?: "standard" | "mq_bridge" | null | undefined;
}

/**
 * Applies the default of `value_format` to an endpoint that is being opened. A route that keeps a copy of a table needs the
 * standard forms on both sides, or the copy would differ from its source.
 */
export function withValueFormat<Config extends ValueConfig>(
  config: Config,
  routeOutput: Partial<OutputCapabilities> | undefined,
): Config {
  const copiesChanges = routeOutput?.appliesChanges || routeOutput?.writesChangesToColumns;
  return { ...config, value_format: config.value_format ?? (copiesChanges ? "standard" : "mq_bridge") };
}

export function valueOptionsOf(config: ValueConfig): Required<ValueOptions> {
  return { rfc3339: config.timestamps === "rfc3339", mqBridge: config.value_format === "mq_bridge" };
}

/**
 * Writes `2024-01-02 03:04:05.5` as the JSON string `"2024-01-02T03:04:05.500000"`, with a `Z` if `isUtc`. Returns the
 * end offset, or `undefined` for any other format, and for a zero month or day.
 */
export function writeRfc3339(
  bytes: Buffer,
  from: number,
  to: number,
  isUtc: boolean,
  out: Buffer,
  at: number,
): number | undefined {
  let space = from;
  while (space < to && bytes[space] !== SPACE) space++;
  const seconds = space + 1 + CLOCK_LENGTH;
  if (seconds > to || bytes[seconds - 3] !== COLON || (seconds < to && bytes[seconds] !== DOT)) return undefined;
  if (isZeroPair(bytes, space - 2) || isZeroPair(bytes, space - 5)) return undefined;
  for (let i = seconds + 1; i < to; i++) if (bytes[i]! < ZERO || bytes[i]! > NINE) return undefined;
  out[at++] = QUOTE;
  for (let i = from; i < seconds; i++) out[at++] = i === space ? LETTER_T : bytes[i]!;
  out[at++] = DOT;
  for (let i = seconds + 1; i <= seconds + FRACTION_DIGITS; i++) out[at++] = i < to ? bytes[i]! : ZERO;
  if (isUtc) out[at++] = LETTER_Z;
  out[at++] = QUOTE;
  return at;
}

function isZeroPair(bytes: Buffer, at: number): boolean {
  return bytes[at] === ZERO && bytes[at + 1] === ZERO;
}
