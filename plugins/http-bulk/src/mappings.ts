import { isJsonArray, isJsonObject, JsonNumber, type JsonObject, type JsonValue } from "@mqb/json";
import type { HttpClient, HttpResponse } from "@mqb/net/http-client";
import { type ConnectorContext, describeError, errors } from "@mqb/sdk";
import { type CellTypes, type ColumnType, InferredType, type StoredType, type TableDescription } from "@mqb/sdk/tables";
import { type Api, MAX_INDEXES } from "./api.ts";
import type { At, Change } from "./change.ts";
import { at, tryParse } from "./json.ts";
import { outageFor } from "./refusal.ts";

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
  /** The numbers of the new fields that have neither a description nor the type of a CSV column. */
  readonly numbers: Map<string, InferredType>;
  /** The paths that are known to keep a fraction, or whose type the source declares. */
  readonly checked: Set<string>;
  /** For each other path, the first record with a fraction. */
  readonly fractions: Map<string, { readonly record: string; readonly isCell: boolean }>;
}

/** What the source of a document tells about its undescribed fields. */
interface Origin {
  /** The source has a type for dates, so its other strings are text. */
  readonly isBson: boolean;
  /** Set for a CSV row with `infer_types`. */
  readonly cells: CellTypes | undefined;
}

/** Twice the server's default limit. */
const MAX_FIELDS = 2000;
/** Elasticsearch maps an array of this many fractions as a vector. */
const MIN_VECTOR_LENGTH = 128;
const METADATA_FIELD = /^_(?:id|index|source|routing|version|seq_no|primary_term|ignored|field_names|doc_count)$/;
const INTEGER_TYPE = /^(?:long|integer|short|byte|unsigned_long)$/;
const FRACTION_TYPE = /^(?:double|float|half_float|scaled_float)$/;
const STRING_TYPE = /^(?:text|match_only_text|keyword|constant_keyword|wildcard|version)$/;
const LONG: Mapping = { type: "long" };
/** With `ignore_malformed`, a document keeps `NaN` or `infinity` without indexing it. */
const DOUBLE: Mapping = { type: "double", ignore_malformed: true };
const DATE: Mapping = { type: "date", ignore_malformed: true };
/** Tests for a string that the server may take for a date, but that is not the form of a BSON date. */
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

  note(name: string, document: JsonObject, change: Change, origin: Origin): void {
    const { table, key } = change;
    let index = this.indexes.get(name);
    if (!index) {
      index = {
        tables: new WeakSet(),
        seen: new Map(),
        described: new Map(),
        inferred: new Map(),
        numbers: new Map(),
        checked: new Set(),
        fractions: new Map(),
      };
      this.indexes.set(name, index);
    }
    if (table && !index.tables.has(table)) {
      index.tables.add(table);
      for (const column of table.columns) {
        const mapping = mappingOf(column.type);
        if (!mapping || index.seen.has(column.name)) continue;
        index.seen.set(column.name, false);
        index.checked.add(column.name);
        index.described.set(column.name, mapping);
      }
    }

    for (const [field, value] of document) {
      if (key?.has(field)) continue;
      if (origin.cells) noteColumn(index, field, origin.cells);
      noteValue(index, field, value, change.at, origin);

      // A fraction among integer keys remains a string, which the server would truncate too.
      const isFractionKey = typeof value === "string" && origin.cells?.typeOf(field)?.kind === "integer";
      if (isFractionKey) noteFraction(index, field, change.at, origin);
    }
    if (index.described.size + index.inferred.size + index.numbers.size + index.fractions.size > 0)
      this.pending.add(name);
  }

  /** @throws `INVALID_CONFIG` if the index would truncate a fraction. */
  async flush(signal: AbortSignal): Promise<void> {
    for (const name of this.pending) {
      const index = this.indexes.get(name)!;
      const { described, inferred, numbers } = index;
      for (const [path, { type, fitsDouble }] of numbers) inferred.set(path, numberMapping(type, fitsDouble));
      numbers.clear();

      const existing = await this.load(name, signal);
      this.checkFractions(index, existing ?? []);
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

  /** The server indexes 10.4 as 10 in an integer field. A mapping that sets `coerce` has chosen that, or a rejection. */
  private checkFractions({ fractions, checked, inferred }: Index, existing: readonly JsonValue[]): void {
    for (const [path, { record, isCell }] of fractions) {
      fractions.delete(path);
      const fields = existing.flatMap((mappings) => fieldMapping(mappings, path) ?? []);
      const truncates = fields.some((field) => INTEGER_TYPE.test(`${field.get("type")}`) && !field.has("coerce"));

      if (truncates || (fields.length === 0 && inferred.get(path) === LONG)) {
        const reason = `the field "${path}" of ${record} has a fraction, which its integer mapping would truncate`;
        const asText = isCell ? `, or into a new index with ?csv.text=${path} on the CSV source` : "";
        const hint = `copy into an index that maps it as double${asText}; "coerce": true in its mapping allows the truncation`;
        throw errors.INVALID_CONFIG({ target: this.context.target, reason }, { hint });
      }
      checked.add(path);
    }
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
    if (error.kind !== "permanent" && response.status !== 403) throw outageFor(client, response);
    if (!this.hasWarned) log.warn(`cannot map new fields, so the server guesses their types: ${describeError(error)}`);
    this.hasWarned = true;
    return false;
  }
}

/** Returns the type of a field in the indexes behind a name, unless they disagree. */
export function mappedType(existing: readonly JsonValue[], path: string): StoredType | undefined {
  const types = new Set(existing.flatMap((mappings) => fieldMapping(mappings, path) ?? []).map(storedTypeOf));
  return types.size === 1 ? [...types][0] : undefined;
}

function storedTypeOf(field: JsonObject): StoredType | undefined {
  const type = `${field.get("type")}`;
  if (type === "boolean") return type;
  if (INTEGER_TYPE.test(type)) return "long";
  if (FRACTION_TYPE.test(type)) return "double";
  if (STRING_TYPE.test(type)) return "string";

  // A date that mqb did not map may have other formats, so the server validates it.
  return type === "date" && field.get("ignore_malformed") === true && !field.has("format") ? type : undefined;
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

/** A mapping cannot be widened, so integers leave room for a later fraction, unless a double cannot hold them. */
function numberMapping(type: ColumnType, fitsDouble: boolean): Mapping {
  return type.kind === "integer" && !fitsDouble ? LONG : DOUBLE;
}

function cellMapping(type: ColumnType, fitsDouble: boolean): Mapping | undefined {
  if (type.kind === "decimal") return fitsDouble ? DOUBLE : TEXT;
  return type.kind === "integer" ? numberMapping(type, fitsDouble) : mappingOf(type);
}

function noteColumn({ seen, inferred }: Index, field: string, cells: CellTypes): void {
  const type = cells.typeOf(field);
  if (!type || seen.has(field) || seen.size >= MAX_FIELDS) return;

  const mapping = cellMapping(type, cells.fitsDouble(field));
  if (!mapping) return;
  seen.set(field, false);
  inferred.set(field, mapping);
}

function noteValue(index: Index, path: string, value: JsonValue, message: At, origin: Origin): void {
  if (value === null) return;
  if (isJsonArray(value)) {
    if (value.length >= MIN_VECTOR_LENGTH && value[0] instanceof JsonNumber && hasFraction(value[0])) return;
    for (const item of value) noteValue(index, path, item, message, origin);
    return;
  }

  const { seen, inferred, numbers } = index;
  const isNew = !seen.has(path) && seen.size < MAX_FIELDS;
  if (isNew) seen.set(path, isJsonObject(value));

  if (isJsonObject(value) && seen.get(path)) {
    for (const [name, member] of value) noteValue(index, `${path}.${name}`, member, message, origin);
  } else if (value instanceof JsonNumber) {
    if (isNew) numbers.set(path, new InferredType("text"));
    numbers.get(path)?.addValue(value);
    if (hasFraction(value)) noteFraction(index, path, message, origin);
  } else if (origin.isBson && isNew && typeof value === "string" && DATE_LIKE.test(value)) {
    inferred.set(path, TEXT);
  }
}

/** The double of a long number has lost its fraction, so only the text shows it. */
function hasFraction(number: JsonNumber): boolean {
  return /\.0*[1-9]\d*$/.test(number.text) || !Number.isInteger(number.toNumber());
}

function noteFraction({ seen, checked, fractions }: Index, path: string, [batch, index]: At, { cells }: Origin): void {
  if (!seen.has(path) || checked.has(path) || fractions.has(path)) return;
  fractions.set(path, { record: batch.locate?.(index) ?? `message ${batch.id(index)}`, isCell: cells !== undefined });
}

function fieldMapping(mappings: JsonValue, path: string): JsonObject | undefined {
  let node: JsonValue | undefined = mappings;
  for (const name of path.split(".")) {
    const properties = at(node, "/properties");
    node = isJsonObject(properties) ? properties.get(name) : undefined;
  }
  return isJsonObject(node) ? node : undefined;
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
