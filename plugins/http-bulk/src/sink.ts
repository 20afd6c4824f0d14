import { Codings } from "@mqb/codecs/content-encoding";
import { isJsonObject, spliceFields, writeJson } from "@mqb/json";
import type { HttpClient } from "@mqb/net/http-client";
import {
  batchSink,
  type ConnectorContext,
  changeMode,
  errors,
  failed,
  kindOf,
  type MessageBatch,
  type Outcome,
  type Sink,
  templateParts,
  type Writer,
} from "@mqb/sdk";
import type { Api, WriteKind } from "./api.ts";
import { Converter, type Write } from "./convert.ts";
import { type Framing, framing, tryParse } from "./json.ts";
import { ResultReader } from "./result.ts";

/** Consecutive writes of one kind form a run, which is sent as one request per path. */
interface Entry {
  readonly write: Write;
  readonly run: number;
}

/** Upserts and deletes documents in the order of the messages. */
export const sink: Sink<Api, HttpClient> = batchSink<Api, HttpClient, Entry>({
  capabilities: ({ upsert, product, apply_changes }, context) => ({
    appliesChanges: changeMode(apply_changes, context) === "apply",
    confirms: !product?.unconfirmed,
    ordered: true,
    idempotent: product !== undefined && { key: [], values: ["payload", ...templateParts(upsert?.path)] },
  }),
  hints: ({ product }) => ({ defaultBatchSize: product?.batchSize }),
  open: (context) => new BulkWriter(context),
});

/**
 * Writes documents in bulk requests. Consecutive writes of one kind form a run, up to the limit of a request, and a request
 * never spans two runs, so that writes are applied in order. Each batch starts a new run.
 */
class BulkWriter implements Writer<Entry> {
  readonly limits: { readonly bytes: number };
  private readonly context: ConnectorContext<Api, HttpClient>;
  private readonly converter: Converter;
  private readonly codings = new Codings();
  private readonly framings: Partial<Record<WriteKind, Framing>>;
  private run = { number: 0, kind: "", remaining: 0 };

  constructor(context: ConnectorContext<Api, HttpClient>) {
    const { upsert, update, delete: remove, max_request_bytes: maxBytes } = context.config;
    this.context = context;
    this.converter = new Converter(context.config, context, changeMode(context.config.apply_changes, context));
    const format = remove?.line != null && remove.envelope == null ? "ndjson" : "json_array";
    this.framings = {
      ...(upsert && { upsert: framing(upsert, "{documents}") }),
      ...(update && { update: framing(update, "{documents}") }),
      ...(remove && { delete: framing({ ...remove, format }, "{ids}") }),
    };
    const overheads = Object.values(this.framings).map(({ start, end }) => Buffer.byteLength(start + end) - 1);
    this.limits = { bytes: maxBytes - Math.max(...overheads) };
  }

  toRecord(batch: MessageBatch, index: number): Entry {
    if (index === 0) this.run.remaining = 0;
    const write = this.converter.convert(batch, index);
    const kind = write.move ? "move" : write.kind;
    if (kind !== this.run.kind || this.run.remaining === 0) {
      this.run = { number: this.run.number + 1, kind, remaining: this.maxPerRequest(kind) ?? Infinity };
    }
    this.run.remaining -= 1;
    return { write, run: this.run.number };
  }

  private maxPerRequest(kind: WriteKind | "move"): number | null | undefined {
    const { config } = this.context;
    if (kind === "move" || kind === "truncate") return 1;
    return kind === "delete" ? config.delete?.max_ids : config[kind]?.max_documents;
  }

  sizeOf({ write }: Entry): number {
    return sizeOf(write) + 1;
  }

  groupBy({ write, run }: Entry): string {
    return `${run} ${write.path}`;
  }

  async write(entries: readonly Entry[], signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const writes = entries.map(({ write }) => write);
    const first = writes[0]!;
    if (first.kind === "truncate") return this.truncate(first.path, signal);
    if (first.move) return this.move(first, first.move, signal);
    try {
      return await this.send(writes, signal);
    } catch (error) {
      const splits = first.kind === "delete" || this.context.config[first.kind]?.split_on_reject;
      if (splits || kindOf(error, "connection") !== "permanent") throw error;
      return writes.map(() => failed(error));
    }
  }

  private async send(writes: readonly Write[], signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { client, config } = this.context;
    const { kind, path } = writes[0]!;
    const content = path.includes("{ids}")
      ? { path: path.replaceAll("{ids}", () => writes.map((write) => write.before).join(",")) }
      : { path, ...(await this.encode(writes, this.framings[kind]!)) };
    const response = await client.request({ method: config[kind]!.method, ...content, signal });
    return new ResultReader(kind, this.context).read(response, writes.length, signal);
  }

  private async encode(writes: readonly Write[], { contentType, start, separator, end }: Framing) {
    const size = writes.reduce((sum, write) => sum + sizeOf(write) + 1, Buffer.byteLength(start + end) - 1);
    const body = Buffer.allocUnsafe(size);
    let offset = body.write(start);
    for (const [i, { before, document, after }] of writes.entries()) {
      if (before) offset += body.write(before, offset);
      body.set(document, offset);
      offset += document.length;
      offset += body.write(after + (i === writes.length - 1 ? end : separator), offset);
    }
    const { compression } = this.context.config;
    const headers = { "content-type": contentType };
    if (compression === "none") return { headers, body };
    return {
      headers: { ...headers, "content-encoding": compression },
      body: await this.codings.encode(body, compression),
    };
  }

  /** Writes the document under its new id, and then deletes the old one. */
  private async move(write: Write, { remove, unchanged, paths }: NonNullable<Write["move"]>, signal: AbortSignal) {
    const { client, target } = this.context;
    let { document } = write;
    for (const path of paths) {
      const response = await client.request({ path, signal });
      if (response.status === 404) continue;
      if (response.status >= 300) throw client.errorFor(response, "UNAVAILABLE");
      const stored = tryParse(response.body);
      if (!isJsonObject(stored))
        throw errors.UNAVAILABLE({ target, reason: "the stored document is not a JSON object" });
      const names = unchanged.filter((name) => stored.has(name));
      const edits = names.map((name) => ({ path: [name], value: writeJson(stored.get(name)!) }));
      document = spliceFields(document, 0, document.length, edits);
      break;
    }
    const outcomes = await this.send([{ ...write, document }], signal);
    return outcomes?.[0]?.type === "failed" ? outcomes : this.send([remove], signal);
  }

  private async truncate(path: string, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { client, config, target } = this.context;
    const { method, body } = config.truncate!;
    const reader = new ResultReader("truncate", this.context);
    try {
      const refresh = config.product?.refreshPath?.(path);
      if (refresh) await reader.read(await client.request({ method: "POST", path: refresh, signal }), 1, signal);
      const content = body != null && { body, headers: { "content-type": "application/json" } };
      return await reader.read(await client.request({ method, path, ...content, signal }), 1, signal);
    } catch (cause) {
      // A truncate has no content that could be invalid.
      throw kindOf(cause, "connection") === "permanent" ? errors.UNAVAILABLE({ target }, { cause }) : cause;
    }
  }
}

function sizeOf({ before, document, after }: Write): number {
  return document.length + (before || after ? Buffer.byteLength(before) + Buffer.byteLength(after) : 0);
}
