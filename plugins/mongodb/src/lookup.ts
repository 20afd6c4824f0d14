import { canonicalJson, isJsonArray, isJsonObject, isLimitError, type JsonValue, parseJson } from "@mqb/json";
import {
  type ConnectorContext,
  errors,
  Message,
  type MessageId,
  type Outcome,
  replied,
  Template,
  type Writer,
} from "@mqb/sdk";
import { BSON, type Document, type MongoClient, MongoServerError } from "mongodb";
import { type Config, collectionOf } from "./config.ts";
import { classify } from "./errors.ts";
import { analyzeLookup, type KeyList } from "./query.ts";
import { ConversionError, toBson } from "./to-bson.ts";
import { BsonValue } from "./to-json.ts";

export interface Query {
  readonly id: MessageId;
  /** Absent if the message lacks a value of the template. */
  readonly pipeline: Document[] | undefined;
}

const MAX_KEYS = 1000;
const CONCURRENT_QUERIES = 16;
const UNKNOWN_OPERATOR = /(?:unknown|unrecognized) [a-z ]*(?:operator|expression|stage name):? '?(\$\w+)/i;

/** Opens an output that replies to each message with the first result of its query. */
export function openLookup(context: ConnectorContext<Config, MongoClient>): Writer<Query> {
  const { config, client, clock, target } = context;
  const collection = client.db(config.database).collection(collectionOf(config, context));
  const { pipeline: text, keys } = analyzeLookup(config);
  const template = new Template(text, { syntax: "query", clock, env: process.env, counter: { next: 0 } });
  const options = { raw: true, maxTimeMS: config.request_timeout_ms };

  async function first(pipeline: Document[] | undefined): Promise<BsonValue | undefined> {
    const [raw] = pipeline ? await collection.aggregate([...pipeline, { $limit: 1 }], options).toArray() : [];
    return raw && BsonValue.document(raw);
  }

  async function batched(queries: readonly Query[], { field, path }: KeyList): Promise<(BsonValue | undefined)[]> {
    const { distinct, keyTexts } = distinctKeys(queries, path);
    const [model] = distinct.values();
    if (!model) return queries.map(() => undefined);
    const results = new Map<string | undefined, BsonValue | undefined>();
    const list = listIn(model, path);
    let hasUnattributed = false;
    list.push(...[...distinct.values()].slice(1).map((pipeline) => listIn(pipeline, path)[0]));
    try {
      for await (const raw of collection.aggregate(model, options)) {
        const document = BsonValue.document(raw);
        const owners = keysOf(document, field).filter((value) => distinct.has(value));
        hasUnattributed ||= owners.length === 0;
        for (const owner of owners) if (!results.has(owner)) results.set(owner, document);
        if (results.size === distinct.size) break;
      }
    } finally {
      list.length = 1;
    }
    // The server matched a key that differs here, as with a case-insensitive collation or a renamed field.
    if (hasUnattributed)
      for (const [key, pipeline] of distinct) if (!results.has(key)) results.set(key, await first(pipeline));
    return keyTexts.map((key) => results.get(key));
  }

  return {
    limits: { messages: keys ? MAX_KEYS : CONCURRENT_QUERIES },
    toRecord(batch, index) {
      const rendered = template.resolve(batch, index);
      try {
        const pipeline = rendered === undefined ? undefined : (toBson(parseJson(Buffer.from(rendered))) as Document[]);
        return { id: batch.id(index), pipeline };
      } catch (error) {
        if (isLimitError(error)) throw error;
        const problem = error instanceof ConversionError ? error.reason : "it is not JSON; put string tokens in quotes";
        throw errors.REJECTED({ target, reason: `the query for this message is invalid: ${problem}` });
      }
    },
    async write(queries): Promise<Outcome[]> {
      try {
        const found = await (keys
          ? batched(queries, keys)
          : Promise.all(queries.map(({ pipeline }) => first(pipeline))));
        return found.map((document, i) => {
          const metadata = new Map([["mongodb.found", String(document !== undefined)]]);
          return replied(new Message(document?.json(config.json_mode ?? "relaxed") ?? "", metadata, queries[i]!.id));
        });
      } catch (cause) {
        // An operator of the template is unknown for every message.
        const unknown = cause instanceof MongoServerError ? UNKNOWN_OPERATOR.exec(cause.message)?.[1] : undefined;
        if (unknown && text.includes(`"${unknown}"`))
          throw errors.INVALID_CONFIG({ target, reason: `the query uses the unknown operator ${unknown}` }, { cause });
        // Aggregation errors have hundreds of codes. The transient ones are known or labeled.
        const isInvalid =
          cause instanceof MongoServerError && !classify(cause, target) && cause.errorLabels.length === 0;
        throw isInvalid ? errors.REJECTED({ target }, { cause }) : cause;
      }
    },
  };
}

function listIn(pipeline: Document[], path: KeyList["path"]): unknown[] {
  const step = (value: unknown, name: string | number): unknown =>
    value instanceof Map ? value.get(name) : (value as unknown[])[name as number];
  return path.reduce(step, pipeline) as unknown[];
}

function plain(document: BsonValue): JsonValue {
  return parseJson(Buffer.from(document.json("plain")));
}

/** Returns the values that a query on a dotted path compares, as text that is equal for equal values. */
function valuesAt(value: JsonValue | undefined, path: readonly string[]): string[] {
  if (value === undefined) return [];
  const items = isJsonArray(value) ? value.flatMap((item) => valuesAt(item, path)) : [];
  if (path.length === 0) return [canonicalJson(value).toString(), ...items];
  return isJsonObject(value) ? valuesAt(value.get(path[0]!), path.slice(1)) : items;
}

/** Returns the key of each query, and one pipeline for each distinct key. */
function distinctKeys(queries: readonly Query[], path: KeyList["path"]) {
  const distinct = new Map<string, Document[]>();
  const keyTexts = queries.map(({ pipeline }) => {
    if (!pipeline) return undefined;
    const key = BsonValue.document(BSON.serialize({ key: listIn(pipeline, path)[0] }));
    const [keyText] = valuesAt(plain(key), ["key"]);
    distinct.set(keyText!, pipeline);
    return keyText;
  });
  return { distinct, keyTexts };
}

/** Returns the values of a result that identify its keys: those of `field`, or else the `_id` of a group. */
function keysOf(document: BsonValue, field: string): string[] {
  const json = plain(document);
  const values = valuesAt(json, field.split("."));
  return values.length > 0 ? values : valuesAt(json, ["_id"]);
}
