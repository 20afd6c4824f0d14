import { isJsonArray, isJsonObject, JsonNumber, type JsonValue, writeJson } from "@mqb/json";
import {
  batchSink,
  errors,
  failed,
  Message,
  type MessageId,
  type Metadata,
  type Outcome,
  replied,
  type Sink,
} from "@mqb/sdk";
import { describeQuery, describeTable } from "./catalog.ts";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { isMissingOrDenied, lookupError, typeProblem } from "./errors.ts";
import { RowConverter } from "./read-values.ts";
import { parseRow } from "./row.ts";
import { parseLookup, tokenReader } from "./tokens.ts";

const FOUND: Metadata = new Map([["clickhouse.found", "true"]]);
const NOT_FOUND: Metadata = new Map([["clickhouse.found", "false"]]);
/** Parameters travel in the URL, and the server limits each to 128 KiB after escaping. */
const LIMITS = { bytes: 16_000, messageBytes: 60_000 };
const MAX_KEYS = 1000;
const MAX_CONVERTERS = 100;

interface Parameter {
  readonly type: string;
  readonly value: string | number | bigint | boolean | null;
  /** Identifies the value among the keys of a batch. */
  readonly text: string;
}

interface Request {
  readonly id: MessageId;
  readonly parameters: readonly Parameter[];
}

/** A row as the server sent it. */
interface Match {
  readonly bytes: Buffer;
  readonly converter: RowConverter;
}

/** Replies to each message with the first row of `lookup_query`. */
export const lookup: Sink<Config, Client> = batchSink<Config, Client, Request>({
  capabilities: () => ({ confirms: true, replies: true, ordered: false, readOnly: true }),
  hints: (config) => ({ batchedReplies: parseLookup(config.lookup_query!).keyColumn !== undefined }),
  open({ client, config, target }) {
    const { parts, tokens, keyColumn } = parseLookup(config.lookup_query!);
    /** By query, because the types of a result can depend on those of the parameters. */
    const converters = new Map<string, RowConverter>();

    async function loadConverter(query: string, params: Record<string, unknown>, signal: AbortSignal) {
      // The table only provides the comments of its columns, and the query need not read it.
      const stored =
        config.table == null
          ? []
          : await describeTable(client, config.table, signal).catch((error: unknown) => {
              if (isMissingOrDenied(error)) return [];
              throw error;
            });
      const columns = await describeQuery(client, query, stored, { params, signal });
      const converter = new RowConverter(client, columns, config.binary_columns ?? []);
      if (converters.size >= MAX_CONVERTERS) converters.clear();
      converters.set(query, converter);
      return converter;
    }

    async function run(query: string, params: Record<string, unknown>, signal: AbortSignal): Promise<Match[]> {
      try {
        const converter = converters.get(query) ?? (await loadConverter(query, params, signal));
        const rows = await client.rows(query, { params, settings: converter.settings, signal });
        return rows.map((bytes) => ({ bytes, converter }));
      } catch (cause) {
        // NULL fits every type, so a type error that remains with it is in the query and would fail every message.
        const problem = typeProblem(cause);
        if (problem && problem === (await client.rows(parts.join("NULL"), { signal }).then(() => "", typeProblem)))
          throw errors.INVALID_CONFIG({ target, reason: "lookup_query has a type error" }, { cause });
        throw lookupError(cause, target);
      }
    }

    async function findOne(parameters: readonly Parameter[], signal: AbortSignal): Promise<Match | undefined> {
      const query = parts.reduce((sql, part, i) => `${sql}{p${i - 1}:${parameters[i - 1]!.type}}${part}`);
      return (await run(query, Object.fromEntries(parameters.map(({ value }, i) => [`p${i}`, value])), signal))[0];
    }

    /** All keys have the same type. */
    async function findMany(keys: readonly Parameter[], column: string, signal: AbortSignal) {
      if (keys[0]!.value === null) return [];
      const distinct = new Map(keys.map((key) => [key.text, key]));
      const query = parts.join(`SELECT arrayJoin({p0:Array(${keys[0]!.type})})`);
      const found = new Map<string, Match | undefined>();
      let isNumeric = false;
      for (const row of await run(query, { p0: Array.from(distinct.values(), ({ value }) => value) }, signal)) {
        const value = parseRow(row.bytes, target).get(column);
        if (value === undefined)
          throw errors.INVALID_CONFIG({
            target,
            reason: `lookup_query must select "${column}" to match rows to messages`,
          });
        isNumeric ||= value instanceof JsonNumber;
        const { text } = toParameter(value);
        if (!found.has(text)) found.set(text, row);
      }
      // The server can match a key that is spelled differently, such as "007" or an uppercase UUID.
      const hasUnmatchedRow = [...found.keys()].some((text) => !distinct.has(text));
      for (const [text, key] of distinct) {
        const isAmbiguous =
          hasUnmatchedRow || found.has(isNumeric ? text.replace(/^[+0]+(?=\d)/, "") : text.toLowerCase());
        if (isAmbiguous && !found.has(text)) found.set(text, await findOne([key], signal));
      }
      return keys.map(({ text }) => found.get(text));
    }

    return {
      limits: { ...LIMITS, messages: keyColumn ? MAX_KEYS : 1 },
      sizeOf: ({ parameters }) => parameters.reduce((size, { text }) => size + Buffer.byteLength(text), 0),
      groupBy: ({ parameters }) => (keyColumn ? parameters[0]!.type : ""),
      toRecord: (batch, index) => ({
        id: batch.id(index),
        parameters: tokens.map(tokenReader(batch, index, target)).map(toParameter),
      }),
      async write(requests, signal) {
        const rows = keyColumn
          ? await findMany(
              requests.map(({ parameters }) => parameters[0]!),
              keyColumn,
              signal,
            )
          : [await findOne(requests[0]!.parameters, signal)];
        return requests.map(({ id }, i) => reply(rows[i], id));
      },
    };
  },
});

function reply(match: Match | undefined, id: MessageId): Outcome {
  if (!match) return replied(new Message("", NOT_FOUND, id));
  try {
    return replied(new Message(match.converter.convert(match.bytes), FOUND, id));
  } catch (error) {
    return failed(error);
  }
}

const INTEGER_TYPES = [
  ["Int64", -(2n ** 63n), 2n ** 63n],
  ["UInt64", 0n, 2n ** 64n],
  ["Int256", -(2n ** 255n), 2n ** 255n],
  ["UInt256", 0n, 2n ** 256n],
] as const;

function toParameter(value: JsonValue | undefined): Parameter {
  if (value === null || value === undefined) return { type: "Nullable(String)", value: null, text: "" };
  if (typeof value === "boolean") return { type: "Bool", value, text: String(value) };
  if (value instanceof JsonNumber) {
    const integer = value.toBigInt();
    const type = integer !== undefined && INTEGER_TYPES.find(([, min, end]) => integer >= min && integer < end)?.[0];
    if (type) return { type, value: integer, text: String(integer) };
    return { type: "Float64", value: value.toNumber(), text: value.canonical() };
  }
  const text = isJsonObject(value) || isJsonArray(value) ? writeJson(value).toString() : value;
  return { type: "String", value: text, text };
}
