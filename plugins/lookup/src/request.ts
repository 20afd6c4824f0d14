import {
  asBuffer,
  batchOf,
  type Clock,
  Message,
  type MessageBatch,
  type Metadata,
  Template,
  type TemplateOptions,
} from "@mqb/sdk";
import { isWebhookSignature, RECEIVED_PREFIX, slabBatch, type SlabFields } from "@mqb/sdk/unstable";
import type { EntrySettings } from "./config.ts";
import { HTTP_STATUS } from "./result.ts";

/** Compiles a template. Throws a `config` error. */
export type Compile = (text: string, options?: Pick<TemplateOptions, "bodyHeaders" | "encode">) => Template;

/** Returns the compiler for one lookup's templates, which share `counter`. */
export function compiler(clock: Clock, counter: TemplateOptions["counter"]): Compile {
  return (text, options) => new Template(text, { ...options, clock, counter, env: process.env });
}

/** Metadata that would redirect a request, be mistaken for the response status, or misroute the reply. */
const CONTROL_KEYS = new Set(["http_method", "http_path", "http_query", HTTP_STATUS, "correlation_id", "reply_to"]);

/** Whether a request omits this metadata of its message. A webhook's signature is meant only for the message's consumer. */
function isWithheld(key: string): boolean {
  return CONTROL_KEYS.has(key) || isWebhookSignature(key);
}

/** Builds the requests of one lookup. */
export class RequestBuilder {
  private readonly metadata: readonly (readonly [string, Pick<Template, "render"> | HttpPathTemplate])[];
  private readonly path: HttpPathTemplate | undefined;
  private readonly payload: Template | undefined;

  /** Throws a `config` error for a malformed template. */
  constructor({ metadata, payload }: Pick<EntrySettings, "metadata" | "payload">, compile: Compile) {
    const path = metadata?.["http_path"];
    if (path !== undefined) this.path = new HttpPathTemplate(path, compile);
    this.metadata = Object.entries(metadata ?? {}).map(([key, text]) => {
      if (key === "http_path") return [key, this.path!];
      return [key, key === "http_query" ? compileHttpQuery(text, compile) : compile(text)];
    });
    if (payload != null) this.payload = compile(payload, { bodyHeaders: metadata ?? {} });
  }

  /** Returns the positions whose messages have every value that the request path needs. */
  addressable(batch: MessageBatch, positions: Uint32Array): Uint32Array {
    const { path } = this;
    return path ? positions.filter((at) => path.resolves(batch, at)) : positions;
  }

  /** Builds one request per index. Payloads are copied only if there is a payload template. */
  build(batch: MessageBatch, positions: Uint32Array): MessageBatch {
    // Templates are rendered now, because rendering can fail.
    if (this.payload || this.metadata.length > 0 || !batch.unsafeSlab) {
      return batchOf(Array.from(positions, (at) => this.request(batch, at)));
    }
    const fields: SlabFields = {
      id: (index) => batch.id(positions[index]!),
      metadata: (index) => this.metadataOf(batch, positions[index]!),
    };
    const { bytes, starts, ends } = batch.unsafeSlab;
    return slabBatch({ bytes, starts: pick(starts, positions), ends: pick(ends, positions) }, fields);
  }

  private request(batch: MessageBatch, at: number): Message {
    const payload = this.payload ? Buffer.from(this.payload.render(batch, at)) : asBuffer(batch.payload(at));
    return new Message(payload, this.metadataOf(batch, at), batch.id(at));
  }

  private metadataOf(batch: MessageBatch, at: number): Metadata {
    const inherited = batch.metadata(at);
    const withheld = [...inherited.keys()].filter(isWithheld);
    if (this.metadata.length === 0 && withheld.length === 0) return inherited;

    const metadata = new Map(inherited);
    for (const key of withheld) metadata.delete(key);
    for (const [key, template] of this.metadata) {
      metadata.set(key, template.render(batch, at));
      metadata.delete(RECEIVED_PREFIX + key);
    }
    return metadata;
  }
}

function pick(from: Uint32Array, positions: Uint32Array): Uint32Array {
  return positions.map((at) => from[at]!);
}

/** Everything before the first `?` that is not inside a token. */
const PATH_PART = /^(?:\$\{[^}]*\}|[^?])*/;

/** The `http_path` template. A message value stays within its path segment or query parameter. */
class HttpPathTemplate {
  private readonly path: Template;
  private readonly query: Template;

  constructor(text: string, compile: Compile) {
    const [path] = PATH_PART.exec(text)!;
    this.path = compile(path, { encode: (value) => (value === "" ? undefined : percentEncode(value)) });
    this.query = compileHttpQuery(text.slice(path.length), compile);
  }

  /** False if a value in the path is missing or empty: `/users/` is a different resource from `/users/7`. */
  resolves(batch: MessageBatch, index: number): boolean {
    return this.path.resolves(batch, index);
  }

  render(batch: MessageBatch, index: number): string {
    return this.path.render(batch, index) + this.query.render(batch, index);
  }
}

function compileHttpQuery(text: string, compile: Compile): Template {
  return compile(text, { encode: percentEncode });
}

function percentEncode(value: string): string {
  // The round trip replaces lone surrogates, for which encodeURIComponent throws.
  return encodeURIComponent(Buffer.from(value).toString());
}
