import { isJsonObject, JsonNumber, type JsonObject, type JsonValue, parseJson } from "@mqb/json";
import type { Metadata } from "@mqb/sdk";
import { SOURCE } from "./metadata.ts";
import type { Field } from "./schema.ts";

/** What an encoder knows about the origin of an event. */
export interface Origin {
  readonly name: string;
  readonly database: string | undefined;
  readonly table: string;
  readonly isSnapshot: boolean;
  /** Milliseconds since 1970. */
  readonly now: JsonNumber;
}

const MEMBERS = [
  ["version", "string", false],
  ["connector", "string", false],
  ["name", "string", false],
  ["ts_ms", "int64", false],
  ["snapshot", "string", true],
  ["db", "string", false],
  ["schema", "string", true],
  ["table", "string", false],
  ["lsn", "int64", true],
] as const;

export const SOURCE_FIELD: Field = {
  type: "struct",
  fields: MEMBERS.map(([field, type, optional]) => ({ type, optional, field })),
  optional: false,
  name: "mqb.Source",
  field: "source",
};

/** Returns the `source` of an envelope. An event that was decoded from Debezium keeps its connector, time and position. */
export function sourceOf(metadata: Metadata, { name, database, table, isSnapshot, now }: Origin): JsonObject {
  const text = metadata.get(SOURCE);
  const parsed = text === undefined ? undefined : parseJson(Buffer.from(text));
  const decoded = isJsonObject(parsed) ? parsed : undefined;
  const connector = decoded?.get("connector") ?? connectorOf(metadata);
  const dot = table.indexOf(".");
  const schema = dot < 0 ? null : table.slice(0, dot);
  const hasSchemas = connector !== "mysql" && connector !== "mariadb";
  return new Map<string, JsonValue>([
    ["version", "mqb"],
    ["connector", connector],
    ["name", name],
    ["ts_ms", decoded?.get("ts_ms") ?? now],
    ["snapshot", `${isSnapshot}`],
    ["db", (hasSchemas ? database : (database ?? schema)) ?? decoded?.get("db") ?? name],
    ["schema", hasSchemas ? schema : null],
    ["table", table.slice(dot + 1)],
    ["lsn", decoded?.get("lsn") ?? lsnOf(metadata.get("postgres.lsn"))],
  ]);
}

/** Consumers expect another envelope from the connector `mongodb`, so MongoDB's events do not claim it. */
function connectorOf(metadata: Metadata): string {
  if (metadata.has("postgres.operation")) return "postgresql";
  return metadata.has("mysql.operation") ? "mysql" : "mqb";
}

function lsnOf(text = ""): JsonNumber | null {
  const [, high, low] = /^([0-9A-F]{1,8})\/([0-9A-F]{1,8})$/i.exec(text) ?? [];
  return low === undefined ? null : JsonNumber.of(BigInt(`0x${high}${low.padStart(8, "0")}`));
}
