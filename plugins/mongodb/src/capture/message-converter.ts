import { Message, SOURCE_PREFIX } from "@mqb/sdk";
import { type ChangeOperation, formatChangeKey, type TableDescription, writeChangeEvent } from "@mqb/sdk/tables";
import { BSONType, type Collection } from "mongodb";
import { modeOf, unwrapOf } from "../config.ts";
import { contentId, isEnvelope, type Members, toMessage } from "../convert.ts";
import { FieldTypes } from "../field-types.ts";
import { eventOrder, eventPosition } from "../position.ts";
import { annotate, type BsonValue, isPlain, type JsonMode, objectJson } from "../to-json.ts";
import type { Context } from "./context.ts";

export const OPERATIONS = new Map<string, ChangeOperation>([
  ["insert", "insert"],
  ["update", "update"],
  ["replace", "update"],
  ["delete", "delete"],
]);
const SOURCE = `${SOURCE_PREFIX}mongodb_`;

/** Turns captured documents into messages, and describes the documents that it has seen. */
export class MessageConverter {
  readonly jsonMode: JsonMode;
  readonly stampsPositions: boolean;
  private readonly context: Context;
  private readonly collection: Collection;
  private readonly mode: ReturnType<typeof modeOf>;
  /** Only plain JSON hides types. */
  private readonly fieldTypes: FieldTypes | undefined;
  /** What the payloads so far were. Only whole documents have a description. */
  private content: "none" | "documents" | "envelopes" = "none";

  constructor(context: Context, collection: Collection) {
    this.context = context;
    this.collection = collection;
    this.mode = modeOf(context.config);
    this.jsonMode = context.config.json_mode ?? "compatible";
    this.stampsPositions = context.positions || context.config.source_metadata;
    this.fieldTypes = isPlain(this.jsonMode) ? new FieldTypes(collection) : undefined;
  }

  async describe(): Promise<TableDescription[]> {
    if (this.content !== "documents" || this.mode === "subscriber") return [];
    const name = this.mode === "snapshot" ? undefined : this.collection.namespace;
    const columns = (await this.fieldTypes?.columns()) ?? [];
    return [{ name, columns, primaryKey: ["_id"], uniqueKeys: await uniqueKeysOf(this.collection), partial: true }];
  }

  unwrap(members: Members): Message {
    const unwrap = unwrapOf(this.context.config);
    if (isEnvelope(members, unwrap)) this.content = "envelopes";
    else this.observe(members);
    return toMessage(members, this.collection.namespace, this.jsonMode, unwrap);
  }

  private observe(document: Members): void {
    if (this.content === "none") this.content = "documents";
    this.fieldTypes?.observe(document);
  }

  /** @param origin Distinguishes the message id from that of an equal document. */
  toEvent(type: string, id: BsonValue, members: Members, position: string | undefined, origin = position): Message {
    this.observe(members);
    const table = this.collection.namespace;
    const metadata = new Map([["mongodb.operation", type]]);
    if (position === undefined) metadata.set("mongodb.snapshot", "true");
    metadata.set("mongodb.document_id", taggedId(id));
    const key = formatChangeKey([["_id", id.json(this.jsonMode)]]);
    // Resume tokens sort in log order. A new copy follows its truncate event, and the first one precedes every change.
    const copyOrder = origin === undefined ? "0" : `${eventOrder(origin)}:truncate:copy`;
    writeChangeEvent(metadata, {
      operation: OPERATIONS.get(type)!,
      table,
      key,
      position: position && eventPosition(position),
      order: position === undefined ? copyOrder : eventOrder(position),
    });
    const json = objectJson(members, this.jsonMode);
    return annotate(new Message(json, metadata, contentId(origin ?? table, json)), members, this.jsonMode);
  }

  stamp(message: Message, position: Record<string, string | number>): Message {
    if (!this.stampsPositions) return message;
    const entries = Object.entries({ namespace: this.collection.namespace, ...position });
    return message.with({ metadata: entries.map(([name, value]) => [SOURCE + name, String(value)] as const) });
  }
}

/** Returns `undefined` for a view, or if the user may not list the indexes. */
async function uniqueKeysOf(collection: Collection): Promise<string[][] | undefined> {
  const indexes = await collection.indexes().catch(() => undefined);
  return indexes?.filter((index) => index.unique && !index.partialFilterExpression).map(({ key }) => Object.keys(key));
}

function taggedId(id: BsonValue): string {
  if (id.type === BSONType.string) return `str:${id.string}`;
  if (id.type === BSONType.int || id.type === BSONType.long) return `int:${id.json("plain")}`;
  if (id.type !== BSONType.objectId && !id.isUuid) return `json:${id.json("canonical")}`;
  return `${id.isUuid ? "uuid" : "oid"}:${id.json("plain").slice(1, -1)}`;
}
