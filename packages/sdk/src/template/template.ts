import { isUtf8 } from "node:buffer";
import { asBuffer, type Clock, freshId, type MessageBatch, MqbError, SENDER_PREFIX } from "@mqb/core/plugin";
import { type BatchFields, compileBatchFields, depthError, dottedPath, FieldKind, isValidJson } from "@mqb/json";
import { errors } from "../errors.ts";
import { templateErrors } from "./errors.ts";
import { type Encoder, encodersOf, syntaxOf, type TemplateSyntax } from "./escaping.ts";
import { applyFilter, parseTemplate, type Segment, type Token } from "./token.ts";

const ABSENT = "the message has none";

export interface TemplateOptions {
  /**
   * Selects how message values are escaped, except in tokens marked `| raw`. Default: `json` for a template that is written as
   * JSON, otherwise what `bodyHeaders` implies, otherwise `text`.
   */
  readonly syntax?: TemplateSyntax | undefined;
  /**
   * For the body of a request or reply: its configured headers, whose content type can select JSON, a form, XML or HTML.
   * Never pass the metadata of a message, or its sender could turn the escaping off.
   */
  readonly bodyHeaders?: Readonly<Record<string, string>>;
  /**
   * Encodes each message value, except in tokens marked `| raw`. Returning undefined makes the value count as missing.
   * Takes precedence over `syntax`.
   */
  readonly encode?: (value: string) => string | undefined;
  readonly clock: Clock;
  /** Values of `${env:…}`, read once at compile time. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Next value of `${gen:counter}`. Owned by the caller so that it survives a reconnect. */
  readonly counter: { next: number };
}

/**
 * A string with `${namespace:selector}` tokens, compiled once and rendered per message.
 *
 * @example
 * const topic = new Template("orders.${payload:region}", { clock, env, counter: { next: 0 } });
 * topic.render(batch, 0); // "orders.eu"
 *
 * @throws A `config` error for a malformed token, an unknown selector or filter, or an unset environment variable.
 */
export class Template {
  private readonly segments: readonly Segment[];
  private readonly options: TemplateOptions;
  private readonly fields: BatchFields | undefined;
  /** Payload field index of each segment, or -1. */
  private readonly fieldOf: readonly number[];
  private readonly encoders: readonly (Encoder | undefined)[];
  private readonly syntax: TemplateSyntax;

  constructor(text: string, options: TemplateOptions) {
    this.segments = parseTemplate(text, options.env);
    this.options = options;
    this.syntax = options.syntax ?? syntaxOf(this.segments, options.bodyHeaders);
    this.encoders = encodersOf(this.segments, this.syntax);

    const paths: (readonly string[])[] = [];
    this.fieldOf = this.segments.map((segment) => {
      const isField = typeof segment !== "string" && segment.source.from === "payload";
      return isField ? paths.push(segment.source.path) - 1 : -1;
    });
    if (paths.length > 0) this.fields = compileBatchFields(paths.map(dottedPath));
  }

  /** The rendered string if the template has no tokens, otherwise undefined. */
  get constant(): string | undefined {
    if (this.segments.length === 0) return "";
    const [only] = this.segments;
    return this.segments.length === 1 && typeof only === "string" ? only : undefined;
  }

  /** Whether the result depends only on the message, so that a redelivery renders the same string. */
  get repeatable(): boolean {
    return this.segments.every(
      (segment) => typeof segment === "string" || ["payload", "metadata", "id", "body"].includes(segment.source.from),
    );
  }

  /**
   * Renders the message at `index`. Missing and null values become empty strings, or `null` with `| json`.
   * @throws A `permanent` error if an inserted part of the payload is not valid UTF-8, the payload nests too deeply,
   * or a value does not fit into JSON or XML.
   */
  render(batch?: MessageBatch, index = 0): string {
    if (batch) this.fields?.select(batch, index);
    let text = "";
    for (let i = 0; i < this.segments.length; i++) {
      const segment = this.segments[i]!;
      const part = typeof segment === "string" ? segment : this.value(segment, i, batch, index);
      if (part === undefined && batch) this.checkAbsent(segment as Token, i, batch, index);
      text += part ?? ((segment as Token).filter === "json" ? "null" : "");
    }
    return text;
  }

  /** Like `render`, but returns undefined if any value is missing, or null without `ifNull`. Use it for keys, ids and destinations. */
  resolve(batch: MessageBatch, index: number, ifNull?: string): string | undefined {
    this.fields?.select(batch, index);
    let text = "";
    for (let i = 0; i < this.segments.length; i++) {
      const segment = this.segments[i]!;
      const part = typeof segment === "string" ? segment : this.value(segment, i, batch, index);
      if (part === undefined || (part ?? ifNull) === undefined) return undefined;
      text += part ?? ifNull;
    }
    return text;
  }

  /** Whether `resolve` would return a string, without building it. Valid only for `repeatable` templates. */
  resolves(batch: MessageBatch, index: number): boolean {
    this.fields?.select(batch, index);
    for (let i = 0; i < this.segments.length; i++) {
      const segment = this.segments[i]!;
      if (typeof segment === "string") continue;
      const { source } = segment;
      if (source.from === "payload" && !this.fields!.hasText(this.fieldOf[i]!)) return false;
      if (source.from === "body" && this.isBinary(segment, i, batch, index)) return false;
      if (source.from === "metadata" && !batch.metadata(index).has(source.key)) return false;
      const isEncoded = this.options.encode && (source.from === "payload" || source.from === "metadata");
      if (isEncoded && this.value(segment, i, batch, index) === undefined) return false;
    }
    return true;
  }

  /** Whether the message has a JSON null in a field that the template reads. */
  hasNull(batch: MessageBatch, index: number): boolean {
    this.fields?.select(batch, index);
    return this.fieldOf.some((field) => field >= 0 && this.fields!.text(field) === null);
  }

  /**
   * Returns the `REJECTED` error for a message for which `resolve` returned undefined. It names the first unusable value.
   * @param target The endpoint that needs the value.
   * @param purpose What the template builds, such as `its URL`.
   */
  missingValue(batch: MessageBatch, index: number, target: string, purpose: string): MqbError {
    const fail = (text: string, hint?: string): MqbError =>
      new MqbError(errors.REJECTED.code, "permanent", `${target} ${text}`, { subject: target, ...(hint && { hint }) });

    this.fields?.select(batch, index);
    const tooDeep = this.depthError(batch, index);
    if (tooDeep) return tooDeep;

    for (const [i, segment] of this.segments.entries()) {
      if (typeof segment === "string") continue;
      const { source } = segment;
      if (source.from !== "payload" && source.from !== "metadata") continue;
      if (this.value(segment, i, batch, index) != null) continue;

      const [kind, name] = source.from === "payload" ? ["field", source.path.join(".")] : ["metadata key", source.key];
      const problem = this.problemOf(segment, i, batch, index);
      const similar = similarKeys(name, batch.metadata(index).keys()).map((key) => `\${metadata:${key}}`);
      const isMisnamed = problem === ABSENT && similar.length > 0;
      const hint = isMisnamed ? `did you mean ${similar.join(" or ")}?` : undefined;
      return fail(`needs the ${kind} "${name}" for ${purpose}, but ${problem}`, hint);
    }
    return fail(`needs text for ${purpose}, but the message has a value that is not valid UTF-8`);
  }

  /** Throws if a value only seems to be missing, because it cannot be read. */
  private checkAbsent(token: Token, segment: number, batch: MessageBatch, index: number): void {
    if (this.isBinary(token, segment, batch, index)) throw templateErrors.INVALID_UTF8({});

    const tooDeep = token.source.from === "payload" && this.depthError(batch, index);
    if (tooDeep) throw tooDeep;
  }

  private depthError(batch: MessageBatch, index: number): MqbError | undefined {
    return this.fields?.root(index) === FieldKind.absent ? depthError(batch.payload(index)) : undefined;
  }

  private problemOf(token: Token, segment: number, batch: MessageBatch, index: number): string {
    if (this.isBinary(token, segment, batch, index)) return "it is not valid UTF-8";

    const text = this.fromMessage(token, segment, batch, index);
    if (text === undefined) return ABSENT;
    if (text === null) return "it is null";
    return text === "" ? "it is empty" : "its value is not allowed there";
  }

  private isBinary({ source, filter }: Token, segment: number, batch: MessageBatch, index: number): boolean {
    if (source.from === "body") return filter !== "base64" && !isUtf8(batch.payload(index));
    return source.from === "payload" && this.fields!.isBinary(this.fieldOf[segment]!);
  }

  /** Returns undefined for a missing or binary value and null for a JSON null. */
  private value(
    token: Token,
    segment: number,
    batch: MessageBatch | undefined,
    index: number,
  ): string | null | undefined {
    const { source, filter } = token;
    const { clock, counter } = this.options;
    switch (source.from) {
      case "uuid":
        return this.generated(freshId(), filter, segment);
      case "now":
        return this.generated(new Date(clock.now()).toISOString(), filter, segment);
      case "timestamp":
        return this.generated(clock.now(), filter, segment);
      case "counter":
        return this.generated(counter.next++, filter, segment);
      case "random":
        return this.generated(source.min + Math.floor(Math.random() * (source.max - source.min + 1)), filter, segment);
      default: {
        const text = batch && this.fromMessage(token, segment, batch, index);
        return text == null || filter === "raw" ? text : this.encode(text, segment);
      }
    }
  }

  private generated(value: string | number, filter: Token["filter"], segment: number): string | undefined {
    return filter === "json" ? this.encode(JSON.stringify(value), segment) : applyFilter(String(value), filter);
  }

  /** Reads a value and applies the token's filter. */
  private fromMessage(
    { source, filter }: Token,
    segment: number,
    batch: MessageBatch,
    index: number,
  ): string | null | undefined {
    if (source.from === "body") return payloadText(asBuffer(batch.payload(index)), filter);
    if (source.from === "payload") return this.fieldText(this.fields!, this.fieldOf[segment]!, filter);

    const value = source.from === "metadata" ? batch.metadata(index).get(source.key) : batch.id(index);
    return value === undefined ? undefined : applyFilter(value, filter);
  }

  private fieldText(fields: BatchFields, field: number, filter: Token["filter"]): string | null | undefined {
    const text = fields.text(field);
    // In a query, null would match every document that lacks the field.
    if (text === null && filter === "json" && this.syntax !== "query") return "null";
    if (text == null) return text;

    const isJsonAlready = filter === "json" && fields.kind(field) !== FieldKind.string;
    return isJsonAlready ? text : applyFilter(text, filter);
  }

  private encode(text: string, segment: number): string | undefined {
    const encode = this.options.encode ?? this.encoders[segment];
    return encode ? encode(text) : text;
  }
}

/** With `| json`, a payload that is not JSON becomes a string. */
function payloadText(payload: Buffer, filter: Token["filter"]): string | undefined {
  if (filter === "base64") return payload.toString("base64");
  if (!isUtf8(payload)) return undefined;

  const text = payload.toString("utf8");
  if (filter !== "json" || isValidJson(payload)) return text;

  const tooDeep = depthError(payload);
  if (tooDeep) throw tooDeep;
  return JSON.stringify(text);
}

/** Up to three keys that end with the words of `name`, as `mqb.src.mqtt_topic` does with `topic` and `mqtt.topic`. */
function similarKeys(name: string, keys: Iterable<string>): string[] {
  const words = (text: string): string => `_${text.toLowerCase().replace(/[.-]/g, "_")}`;
  // Senders choose keys, so only plain ones are quoted in an error.
  const plain = [...keys].filter((key) => /^[\w.-]{1,100}$/.test(key));
  // An address that a sender chose was renamed so that it is not used.
  return plain.filter((key) => key !== SENDER_PREFIX + name && words(key).endsWith(words(name))).slice(0, 3);
}
