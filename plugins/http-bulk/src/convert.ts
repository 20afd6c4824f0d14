import { isUtf8 } from "node:buffer";
import {
  type BatchFields,
  compileBatchFields,
  FieldKind,
  isJsonObject,
  JsonNumber,
  type JsonValue,
  jsonEquals,
  parseJson,
  spliceFields,
  writeJson,
} from "@mqb/json";
import {
  asBuffer,
  type ChangeEvent,
  type ChangeMode,
  type Clock,
  changeToApply,
  errors,
  type MessageBatch,
  Template,
} from "@mqb/sdk";
import { type Api, isIndexName, type WriteKind } from "./api.ts";
import type { Upsert } from "./config.ts";
import { textOf, tryParse } from "./json.ts";

/** One message as an entry of a request: `before`, `document` and `after` in this order. */
export interface Write {
  readonly kind: WriteKind;
  readonly path: string;
  readonly before: string;
  readonly document: Uint8Array;
  readonly after: string;
  /** Set if the id of the document changed. */
  readonly move?: {
    readonly remove: Write;
    /** The fields to copy from the first stored document at `paths`. */
    readonly unchanged: readonly string[];
    readonly paths: readonly string[];
  };
}

export interface ConvertContext {
  readonly clock: Clock;
  readonly target: string;
}

type Render = (batch: MessageBatch, index: number) => string;

const EMPTY = new Uint8Array(0);

/** Compiles a template that rejects a message if one of its values is missing. */
function required(
  text: string,
  { clock, target }: ConvertContext,
  encode?: (value: string) => string | undefined,
): Render {
  const options = { clock, env: process.env, counter: { next: 0 }, json: true, ...(encode && { encode }) };
  const template = new Template(text, options);
  const { constant } = template;
  return (batch, index) => {
    const rendered = constant ?? template.resolve(batch, index);
    if (rendered !== undefined) return rendered;
    throw errors.REJECTED({ target, reason: `a value of the template ${text} is missing, null or invalid` });
  };
}

/** Compiles a request path. A message value cannot leave its path segment or query parameter. */
export function compilePath(path: string, api: Api, context: ConvertContext): Render {
  const encode = (value: string) =>
    isSegment(value) && (!api.product || isIndexName(value)) ? encodeURIComponent(value) : undefined;
  const escaped = path.replace(/\$\{[^}]*\}|[^!-~]+/g, (part) => (part.startsWith("${") ? part : encodeURI(part)));
  return required(escaped, context, encode);
}

function isSegment(text: string): boolean {
  return !/^\.{0,2}$|\p{Surrogate}/u.test(text);
}

/** Converts messages, including change events, to writes. */
export class Converter {
  private readonly api: Api;
  private readonly context: ConvertContext;
  private readonly mode: ChangeMode;
  private readonly operation: Template | undefined;
  private readonly deleteValues: ReadonlySet<string>;
  private readonly idField: string;
  private readonly fields: BatchFields;
  private readonly paths: Partial<Record<WriteKind | "document", Render>> = {};
  private readonly wrappers: Partial<Record<WriteKind, ReturnType<typeof compileWrapper>>> = {};

  constructor(api: Api, context: ConvertContext, mode: ChangeMode) {
    this.api = api;
    this.mode = mode;
    this.context = context;
    const options = { clock: context.clock, env: process.env, counter: { next: 0 } };
    this.operation = api.operation == null ? undefined : new Template(api.operation, options);
    this.deleteValues = new Set(api.delete_values.map((value) => value.toLowerCase()));
    this.idField = api.delete?.id_field ?? "id";
    this.fields = compileBatchFields([
      [this.idField],
      ...(this.idField.includes(".") ? [this.idField.split(".")] : []),
    ]);
    for (const kind of ["upsert", "update", "delete", "truncate"] as const) {
      const request = api[kind];
      if (request) this.paths[kind] = compilePath(request.path, api, context);
      if (request && "format" in request) this.wrappers[kind] = compileWrapper(request, context);
    }
    if (api.product?.documentPath) this.paths.document = compilePath(api.product.documentPath, api, context);
  }

  /** @throws `REJECTED` if the message is invalid or the API has no request for its operation. */
  convert(batch: MessageBatch, index: number): Write {
    const event = changeToApply(batch.metadata(index), this.mode);
    const operation = this.operation?.render(batch, index).toLowerCase() || undefined;
    // A preset has a truncate request that the configuration did not ask for.
    if (operation === "truncate" && this.api.product && this.mode !== "apply")
      throw this.rejected(
        "its operation is truncate",
        "set apply_changes: true if every sender may delete all documents",
      );
    if ((operation ?? event?.operation) === "truncate")
      return { kind: "truncate", path: this.path("truncate", batch, index), before: "", document: EMPTY, after: "" };
    if (operation === undefined ? event?.operation === "delete" : this.deleteValues.has(operation))
      return this.remove(this.payloadId(batch, index) ?? this.keyId(event?.key), batch, index);
    const write = this.upsert(event, batch, index);
    return event?.previousKey ? this.withMove(write, event, batch, index) : write;
  }

  private upsert(event: ChangeEvent | undefined, batch: MessageBatch, index: number): Write {
    const { product } = this.api;
    const kind = event?.unchanged?.length ? "update" : "upsert";
    const path = this.path(kind, batch, index);
    const wrapper = this.wrappers[kind]!;
    if (!wrapper.after) return { kind, path, before: wrapper.before(batch, index), document: EMPTY, after: "" };
    let document: Uint8Array = batch.payload(index);
    this.fields.begin(batch);
    if (this.fields.root(index) !== FieldKind.object || !isUtf8(document))
      throw this.rejected("it is not a JSON object");
    if (product?.checkId) this.validId(this.payloadId(batch, index));
    const id = product?.stringIds && event ? this.payloadId(batch, index) : undefined;
    if (id instanceof JsonNumber)
      document = spliceFields(document, 0, document.length, [{ path: [this.idField], value: writeJson(id.text) }]);
    // Valid JSON has line breaks only between tokens.
    if (asBuffer(document).includes(0x0a) || asBuffer(document).includes(0x0d))
      document = Uint8Array.from(document, (byte) => (byte === 0x0a || byte === 0x0d ? 0x20 : byte));
    return { kind, path, before: wrapper.before(batch, index), document, after: wrapper.after(batch, index) };
  }

  private withMove(write: Write, event: ChangeEvent, batch: MessageBatch, index: number): Write {
    const id = this.payloadId(batch, index);
    const key = this.keyId(event.key, true);
    const previous = this.keyId(event.previousKey, true);
    // If the document's id is not the row's key, a key change does not move the document.
    if (id === undefined || key === undefined || previous === undefined) return write;
    if (textOf(id) !== textOf(key) || jsonEquals(key, previous)) return write;
    const { unchanged = [] } = event;
    const template = unchanged.length > 0 ? this.path("document", batch, index) : undefined;
    // The new id comes first: on redelivery, the old one may already belong to another row.
    const paths = template ? [id, previous].map((one) => template.replace("{id}", this.segment(textOf(one)))) : [];
    return { ...write, move: { remove: this.remove(previous, batch, index), unchanged, paths } };
  }

  private remove(value: JsonValue | undefined, batch: MessageBatch, index: number): Write {
    const path = this.path("delete", batch, index);
    const { product, delete: request } = this.api;
    const id = this.validId(value);
    let entry = request?.line?.replaceAll("{id}", () => writeJson(id).toString());
    if (path.includes("{ids}")) {
      const quoted = product?.quoteId ? product.quoteId(textOf(id)) : (entry ?? textOf(id));
      entry = this.segment(quoted ?? "");
    }
    return { kind: "delete", path, before: entry ?? writeJson(id).toString(), document: EMPTY, after: "" };
  }

  private path(kind: WriteKind | "document", batch: MessageBatch, index: number): string {
    const render = this.paths[kind];
    if (render) return render(batch, index);
    if (kind === "delete" || kind === "truncate")
      throw this.rejected(`it is a ${kind}, and the output has no ${kind} request`, `add a ${kind} block`);
    throw this.rejected("the change event omits unchanged columns", "set REPLICA IDENTITY FULL on the source table");
  }

  private payloadId(batch: MessageBatch, index: number): JsonValue | undefined {
    const { fields } = this;
    if (fields.select(batch, index) !== FieldKind.object) return undefined;
    for (let field = 0; field < fields.width; field++)
      if (fields.kind(field) !== FieldKind.absent) return tryParse(fields.json(field)) ?? undefined;
    return undefined;
  }

  /** The id field of a change event's key. For a key change, a key with one field may have been renamed. */
  private keyId(json: string | undefined, mayBeRenamed = false): JsonValue | undefined {
    const key = json === undefined ? undefined : parseJson(Buffer.from(json));
    if (!isJsonObject(key)) return undefined;
    return key.get(this.idField) ?? (mayBeRenamed && key.size === 1 ? [...key.values()][0] : undefined);
  }

  private validId(id: JsonValue | undefined): JsonValue {
    if (typeof id !== "string" && !(id instanceof JsonNumber))
      throw this.rejected(`its field "${this.idField}" is missing, or is not a string or number`);
    const problem = this.api.product?.checkId?.(textOf(id));
    if (problem) throw this.rejected(`its field "${this.idField}" ${problem}`);
    return id;
  }

  private segment(id: string): string {
    if (isSegment(id)) return encodeURIComponent(id);
    throw this.rejected(`its field "${this.idField}" cannot be used in a request path`);
  }

  private rejected(reason: string, hint?: string): Error {
    return errors.REJECTED({ target: this.context.target, reason }, hint ? { hint } : {});
  }
}

/** Compiles the text before and after the payload. Without `after`, the entry does not contain the payload. */
function compileWrapper({ action, document }: Upsert, context: ConvertContext): { before: Render; after?: Render } {
  const line = (text: string) => text.trim().replace(/[\r\n]/g, " ");
  const [before = "", after] = line(document ?? "{document}").split("{document}");
  const options = { clock: context.clock, env: process.env, counter: { next: 0 }, json: true };
  const lenient = (text: string): Render => {
    const template = new Template(text, options);
    return (batch, index) => template.render(batch, index);
  };
  const first = action == null ? () => "" : required(`${line(action)}\n`, context);
  const head = lenient(before);
  return {
    before: (batch, index) => first(batch, index) + head(batch, index),
    ...(after !== undefined && { after: lenient(after) }),
  };
}
