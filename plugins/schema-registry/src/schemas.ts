import { createHash } from "node:crypto";
import { type Clock, describeError, errors } from "@mqb/sdk";
import type { RegisteredSchema, RegistryClient } from "./client.ts";
import type { Config } from "./config.ts";
import type { Codec } from "./formats/codec.ts";
import type { Origin } from "./origin.ts";

const MAX_CACHED = 1000;

export interface CompiledSchema extends Codec {
  /** Equal for schemas with equal text and references. */
  readonly fingerprint: string;
  /** The text of an Avro schema. */
  readonly avro: string | undefined;
}

/** Caches the results of the registry. Concurrent callers share a request, and a failure is not cached. */
export class Schemas {
  private readonly codecs = new Map<number, Entry<CompiledSchema | undefined>>();
  private readonly subjects = new Map<number, Entry<string[]>>();
  private readonly ids = new Map<string, Entry<number>>();
  private readonly client: RegistryClient;
  private readonly config: Config;
  private readonly context: { readonly clock: Clock; readonly signal: AbortSignal };
  private readonly encodes: boolean;

  constructor(client: RegistryClient, config: Config, context: Schemas["context"], encodes: boolean) {
    this.client = client;
    this.config = config;
    this.context = context;
    this.encodes = encodes;
  }

  /** Returns `undefined` if the registry does not know the id. */
  async codec(id: number): Promise<CompiledSchema | undefined> {
    const codec = await this.cached(this.codecs, id, Infinity, async () => {
      const schema = await this.client.schema(id, this.context.signal);
      try {
        const avro = schema?.type === "AVRO" ? schema.text : undefined;
        return schema && { ...(await this.compile(schema)), fingerprint: fingerprintOf(schema), avro };
      } catch (error) {
        const reason = `schema ${id} cannot be used: ${describeError(error)}`;
        throw errors.UNAVAILABLE({ target: this.client.target, reason });
      }
    });
    if (!codec) this.codecs.delete(id);
    return codec;
  }

  /** Returns the id of the configured version of a subject. The latest version is reloaded after `maxAgeMs`. */
  idOf(subject: string, maxAgeMs: number): Promise<number> {
    const { version } = this.config;
    const load = () => this.client.idOf(subject, version ?? "latest", this.context.signal);
    return this.cached(this.ids, subject, typeof version === "number" ? Infinity : maxAgeMs, load);
  }

  /** Whether a payload was decoded with a version of the subject, under the id that this registry gives it. */
  async isVersionOf(subject: string, { id, fingerprint }: Origin): Promise<boolean> {
    const load = () => this.client.subjectsOf(id, this.context.signal);
    const subjects = await this.cached(this.subjects, id, this.config.refresh_interval_ms, load);
    return subjects.includes(subject) && (await this.codec(id))?.fingerprint === fingerprint;
  }

  private cached<K, V>(cache: Map<K, Entry<V>>, key: K, maxAgeMs: number, load: () => Promise<V>): Promise<V> {
    const now = this.context.clock.monotonic();
    let entry = cache.get(key);
    if (!entry || now - entry.loadedAt >= maxAgeMs) {
      entry = { value: load(), loadedAt: now };
      entry.value.catch(() => cache.delete(key));
    }
    cache.delete(key);
    cache.set(key, entry);
    if (cache.size > MAX_CACHED) cache.delete(cache.keys().next().value!);
    return entry.value;
  }

  private async compile(schema: RegisteredSchema): Promise<Codec> {
    switch (schema.type) {
      case "AVRO":
        return (await import("./formats/avro.ts")).avroCodec(schema);
      case "PROTOBUF":
        return (await import("./formats/protobuf.ts")).protobufCodec(schema, this.config);
      case "JSON":
        return (await import("./formats/json-schema.ts")).jsonSchemaCodec(schema, this.encodes);
      default:
        throw new Error(`the type ${schema.type} is not supported`);
    }
  }
}

function fingerprintOf({ type, text, references }: RegisteredSchema): string {
  return createHash("sha256")
    .update(JSON.stringify([type, text, ...references]))
    .digest("base64");
}

interface Entry<V> {
  readonly value: Promise<V>;
  readonly loadedAt: number;
}
