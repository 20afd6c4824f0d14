import { isJsonArray, isJsonObject, JsonNumber, type JsonObject, type JsonValue } from "@mqb/json";
import type { HttpClient, HttpResponse } from "@mqb/net/http-client";
import { type ConnectorContext, describeError } from "@mqb/sdk";
import type { ColumnType, TableDescription } from "@mqb/sdk/tables";
import { type Api, MAX_INDEXES } from "./api.ts";
import type { Change } from "./change.ts";
import { at, tryParse } from "./json.ts";

interface Mapping {
  readonly type?: string;
  properties?: Properties;
  readonly [option: string]: unknown;
}

type Properties = Record<string, Mapping>;

interface Index {
  readonly tables: WeakSet<TableDescription>;
  /** Whether each dotted path that was seen is an object. */
  readonly seen: Map<string, boolean>;
  readonly described: Map<string, Mapping>;
  readonly inferred: Map<string, Mapping>;
}

/** Twice the server's default limit. */
const MAX_FIELDS = 2000;
const METADATA_FIELD = /^_(?:id|index|source|routing|version|seq_no|primary_term|ignored|field_names|doc_count)$/;
const LONG: Mapping = { type: "long" };
/** With `ignore_malformed`, a document keeps `NaN` or `infinity` without indexing it. */
const DOUBLE: Mapping = { type: "double", ignore_malformed: true };
const DATE: Mapping = { type: "date", ignore_malformed: true };
/** A string that the server may take for a date, but that is not the form of a BSON date. */
const DATE_LIKE = /^\d{4}[-/](?!\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,3})?Z$)/;
/** The dynamic mapping of a string, without the risk that the first value looks like a date. */
const TEXT: Mapping = { type: "text", fields: { keyword: { type: "keyword", ignore_above: 256 } } };

/**
 * Maps the fields of an Elasticsearch index that the server would otherwise guess from their first value, which makes a
 * price of 10 a `long`. `note` collects new fields, and `flush` maps those that the index leaves to dynamic mapping. It never
 * changes an existing mapping. A field stays pending until a `flush` gets a definite response.
 */
export class Mappings {
  private readonly context: ConnectorContext<Api, HttpClient>;
  private readonly indexes = new Map<string, Index>();
  private readonly pending = new Set<string>();
  private hasWarned = false;

  constructor(context: ConnectorContext<Api, HttpClient>) {
    this.context = context;
  }

  /** @param isBson The document's source has a type for dates, so its other strings are text. */
  note(name: string, document: JsonObject, { table, key }: Pick<Change, "table" | "key">, isBson: boolean): void {
    let index = this.indexes.get(name);
    if (!index) {
      index = { tables: new WeakSet(), seen: new Map(), described: new Map(), inferred: new Map() };
      this.indexes.set(name, index);
    }
    if (table && !index.tables.has(table)) {
      index.tables.add(table);
      for (const column of table.columns) {
        const mapping = mappingOf(column.type);
        if (!mapping || index.seen.has(column.name)) continue;
        index.seen.set(column.name, false);
        index.described.set(column.name, mapping);
      }
    }
    for (const [field, value] of document) if (!key?.has(field)) infer(index, field, value, isBson);
    if (index.described.size + index.inferred.size > 0) this.pending.add(name);
  }

  async flush(signal: AbortSignal): Promise<void> {
    for (const name of this.pending) {
      const { described, inferred } = this.indexes.get(name)!;
      const existing = await this.load(name, signal);
      // Separate requests, so that a document with an invalid field name cannot prevent the mapping of the columns.
      for (const fields of [described, inferred]) {
        const properties = existing && unmapped(fields, existing);
        if (properties) this.check(await this.put(`/${name}/_mapping`, { properties }, signal));
        fields.clear();
      }
      this.pending.delete(name);
    }
    if (this.indexes.size > MAX_INDEXES) this.indexes.clear();
  }

  /** Returns the mappings of the indexes behind a name. A missing index is created first, so that its template applies. */
  private async load(name: string, signal: AbortSignal): Promise<JsonValue[] | undefined> {
    const get = () => this.context.client.request({ path: `/${name}/_mapping`, signal });
    let response = await get();
    if (response.status === 404) {
      let created = await this.put(`/${name}`, undefined, signal);
      if (created.status === 400 && created.body.includes("data stream"))
        created = await this.put(`/_data_stream/${name}`, undefined, signal);
      if (!created.body.includes("resource_already_exists_exception") && !this.check(created)) return undefined;
      response = await get();
    }
    const indexes = this.check(response) ? tryParse(response.body) : undefined;
    return isJsonObject(indexes) ? [...indexes.values()].map((index) => at(index, "/mappings") ?? null) : undefined;
  }

  private put(path: string, json: object | undefined, signal: AbortSignal): Promise<HttpResponse> {
    const content = json && { body: JSON.stringify(json), headers: { "content-type": "application/json" } };
    return this.context.client.request({ method: "PUT", path, ...content, signal });
  }

  /** An account may be allowed to write documents but not mappings. If the index is at fault, the write reports that. */
  private check(response: HttpResponse): boolean {
    if (response.status < 300) return true;
    const { client, log } = this.context;
    const error = client.errorFor(response);
    if (response.body.includes("cluster_block_exception")) throw client.errorFor(response, "UNAVAILABLE");
    if (error.kind !== "permanent" && response.status !== 403) throw error;
    if (!this.hasWarned) log.warn(`cannot map new fields, so the server guesses their types: ${describeError(error)}`);
    this.hasWarned = true;
    return false;
  }
}

function mappingOf(type: ColumnType): Mapping | undefined {
  switch (type.kind) {
    case "boolean":
    case "binary":
      return { type: type.kind };
    case "integer":
      return type.unsigned && type.bits === 64 ? { type: "unsigned_long" } : LONG;
    case "decimal":
      return (type.precision ?? Infinity) <= 18 && !type.scale ? { ...LONG, ignore_malformed: true } : DOUBLE;
    case "float":
      return DOUBLE;
    case "date":
    case "timestamp":
      return DATE;
    case "uuid":
    case "time":
      return { type: "keyword" };
    case "string":
      return TEXT;
    case "array":
      return mappingOf(type.element);
    default:
      return undefined;
  }
}

/** A number without a declared type may have a fraction in the next document, unless a double cannot hold it. */
function infer(index: Index, path: string, value: JsonValue, isBson: boolean): void {
  if (value === null) return;
  if (isJsonArray(value)) {
    for (const item of value) infer(index, path, item, isBson);
    return;
  }
  const { seen, inferred } = index;
  const isNew = !seen.has(path) && seen.size < MAX_FIELDS;
  if (isNew) seen.set(path, isJsonObject(value));
  if (isJsonObject(value)) {
    if (seen.get(path)) for (const [name, member] of value) infer(index, `${path}.${name}`, member, isBson);
  } else if (value instanceof JsonNumber && (isNew || inferred.get(path) === DOUBLE)) {
    const isLarge = /^-?\d{16,19}$/.test(value.text) && !Number.isSafeInteger(value.toNumber());
    inferred.set(path, isLarge && BigInt.asIntN(64, BigInt(value.text)) === BigInt(value.text) ? LONG : DOUBLE);
  } else if (isBson && isNew && typeof value === "string" && DATE_LIKE.test(value)) inferred.set(path, TEXT);
}

/** Returns the `properties` of the fields that every index leaves to the server's defaults. */
function unmapped(fields: ReadonlyMap<string, Mapping>, existing: readonly JsonValue[]): Properties | undefined {
  let root: Properties | undefined;
  for (const [field, mapping] of fields) {
    const path = field.split(".");
    if (METADATA_FIELD.test(path[0]!) || path.some((name) => name.trim() === "")) continue;
    if (!existing.every((mappings) => isDynamic(mappings, path, mapping))) continue;
    let properties = (root ??= Object.create(null) as Properties);
    for (const name of path.slice(0, -1))
      properties = (properties[name] ??= {}).properties ??= Object.create(null) as Properties;
    properties[path.at(-1)!] = { ...mapping };
  }
  return root;
}

function isDynamic(mappings: JsonValue, path: readonly string[], mapping: Mapping): boolean {
  const templates = at(mappings, "/dynamic_templates");
  for (const named of isJsonArray(templates) ? templates : []) {
    const [template] = isJsonObject(named) ? named.values() : [];
    const isString = mapping === TEXT || mapping.type === "keyword";
    if (isString || at(template, "/match_mapping_type") !== "string") return false;
  }
  let node: JsonValue | undefined = mappings;
  for (const name of path) {
    if (!isJsonObject(node)) return true;
    const isOpen = `${node.get("dynamic") ?? true}` === "true" && node.get("enabled") !== false;
    if (!isOpen || (node.get("type") ?? "object") !== "object") return false;
    const properties: JsonValue | undefined = node.get("properties");
    node = isJsonObject(properties) ? properties.get(name) : undefined;
  }
  return node === undefined;
}
