import { crc32 } from "node:zlib";
import { isJsonObject, JsonNumber, type JsonValue } from "@mqb/json";
import type { HttpClient } from "@mqb/net/http-client";
import { type ConnectorContext, errors, templateParts } from "@mqb/sdk";
import { CHANGE_METADATA, type ChangeEvent } from "@mqb/sdk/tables";
import { type Api, MAX_INDEXES } from "./api.ts";
import type { At } from "./change.ts";

const TABLE_TOKEN = `\${metadata:${CHANGE_METADATA.table}}`;
const MAX_GUESSED_IDS = 200_000;

/**
 * Stops a route whose different rows can get the same id: the rows of several tables in one index, MongoDB ids that differ
 * only in their type, and rows without a key. It remembers the table of each index, the kinds of ids, and a bounded number of
 * guessed ids, since the sink opened.
 */
export class Collisions {
  private readonly context: ConnectorContext<Api, HttpClient>;
  private readonly owners = new Map<string, string>();
  private readonly sharedIndexes = new Set<string>();
  /** Whether the ids of each form were strings. */
  private readonly idForms = new Map<string, boolean>();
  /** Checksums of the message that had each guessed id. A retry has the same message id, and a reread the same payload. */
  private readonly guessedIds = new Map<string, readonly [messageId: number, payload: number]>();
  private readonly idNamesTable: boolean;

  constructor(context: ConnectorContext<Api, HttpClient>) {
    this.context = context;
    this.idNamesTable = templateParts(context.config.product?.idField).some((part) => /^metadata:.*table$/.test(part));
  }

  /** Whether `claim` must be called for an event. */
  isNew(index: string, { table, operation }: ChangeEvent): boolean {
    if (table === undefined) return false;
    return operation === "truncate" || (this.owners.get(index) !== table && !this.sharedIndexes.has(index));
  }

  /** @throws If the event could overwrite or delete the documents of another table. */
  async claim(index: string, { table, operation }: ChangeEvent): Promise<void> {
    const { config, tables, target } = this.context;
    const { product } = config;
    const described = (await this.context.tables.describeInput()).flatMap(({ name }) => name ?? []);
    const owner = this.owners.get(index);
    // A table that the input no longer has was renamed or dropped.
    const others = owner !== undefined && (described.length === 0 || described.includes(owner)) ? [owner] : [];
    const isConstant = templateParts(product?.index.template ?? config.delete?.path).length === 0;
    // The other tables may be idle during this run.
    if (tables.receives === "all" && isConstant && described.includes(table!)) others.push(...described);
    const other = others.find((name) => name !== table);
    const separate = `put ${TABLE_TOKEN} in ${product?.index.option ?? "the request paths"}`;
    if (operation === "truncate" && (other !== undefined || this.idNamesTable || this.sharedIndexes.has(index))) {
      const reason = `truncating ${table} would also delete the documents of other source tables`;
      throw errors.REJECTED({ target, reason }, { hint: `${separate}, or delete the rows instead` });
    }
    if (other !== undefined && !this.idNamesTable && !product?.merges) {
      const reason = `rows of ${table} and ${other} with equal keys would overwrite each other`;
      const inId = product && product.name !== "qdrant" ? `, or in id_field, as in ${TABLE_TOKEN}-\${payload:id}` : "";
      throw errors.INVALID_CONFIG({ target, reason }, { hint: separate + inId });
    }
    if (this.owners.size >= MAX_INDEXES) this.owners.clear();
    this.owners.set(index, table!);
    if (other !== undefined) this.sharedIndexes.add(index);
  }

  /**
   * Checks an id that comes from a field which neither the source nor the configuration declares to be unique.
   * @throws `INVALID_CONFIG` if another row had the same id.
   */
  checkGuessedId(index: string, field: string, id: string, [batch, i]: At): void {
    const key = `${index} ${id}`;
    const sums = [crc32(batch.at(i).id), crc32(batch.payload(i))] as const;
    if (this.guessedIds.get(key)?.every((sum, n) => sum !== sums[n])) {
      const reason = `the source has no key, and two rows with the ${field} ${JSON.stringify(id)} would overwrite each other`;
      const hint = `set id_field to the fields that identify a row, as in \${payload:a}-\${payload:b}, or to ${field} to keep the last such row`;
      throw errors.INVALID_CONFIG({ target: this.context.target, reason }, { hint });
    }
    if (this.guessedIds.size >= MAX_GUESSED_IDS) this.guessedIds.clear();
    this.guessedIds.set(key, sums);
  }

  /**
   * @param id A MongoDB `_id` before its conversion.
   * @throws `INVALID_CONFIG` if an id of another type had the same form.
   */
  checkDocumentId(id: JsonValue | undefined): void {
    const form = formOf(id);
    if (form === undefined) return;
    const isString = typeof id === "string";
    if (!this.idForms.has(form)) this.idForms.set(form, isString);
    if (this.idForms.get(form) === isString) return;
    throw errors.INVALID_CONFIG(
      { target: this.context.target, reason: `_id is ${form} in some documents and a string of that form in others` },
      { hint: "set id_field to ${metadata:mongodb.document_id}, which includes the type, with consume: capture_all" },
    );
  }
}

function formOf(id: JsonValue | undefined): string | undefined {
  const text = typeof id === "string" ? id : "";
  const tag = isJsonObject(id) ? [...id.keys()][0] : undefined;
  if (tag === "$oid" || /^[\da-f]{24}$/.test(text)) return "an ObjectId";
  const isNumber = id instanceof JsonNumber || tag?.startsWith("$number") || /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/.test(text);
  return isNumber ? "a number" : undefined;
}
