import { isJsonArray, isJsonObject, type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import type { HttpClient, HttpResponse } from "@mqb/net/http-client";
import { type ConnectorContext, errors } from "@mqb/sdk";
import { parseRowObject } from "@mqb/sdk/tables";
import type { Api } from "./api.ts";
import type { Location, Write } from "./convert.ts";
import { Journal } from "./journal.ts";
import { at, errorAt, textOf, tryParse } from "./json.ts";
import { isSegment } from "./templates.ts";

/** A write whose document has all of its fields. */
export interface Completed extends Write {
  /** For a merge: the members of an Elasticsearch action that require the version that was read. */
  readonly condition?: string | undefined;
}

interface Stored {
  readonly fields: JsonObject;
  readonly condition?: string;
}

type Keep = NonNullable<Write["keep"]>;

const NOT_FOUND = 404;

/** Reads the stored documents that writes depend on. It caches nothing, so that a retry reads them again. */
export class StoredDocuments {
  private readonly context: ConnectorContext<Api, HttpClient>;
  private readonly journal: Journal | undefined;
  private hasWarned = false;

  constructor(context: ConnectorContext<Api, HttpClient>) {
    this.context = context;
    this.journal = Journal.open(context);
  }

  /** Adds the fields that each write keeps, as they are after the writes before it. */
  async complete(writes: readonly Write[], signal: AbortSignal): Promise<readonly Completed[]> {
    const wanted = new Map<string, Location>();
    for (const write of writes)
      if (write.keep) for (const location of [write, write.remove ?? write]) wanted.set(keyOf(location), location);
    if (wanted.size === 0) return writes;
    const latest = await this.read([...wanted.values()], signal);
    const completed: Completed[] = [];
    for (const write of writes) {
      const { keep } = write;
      if (!wanted.has(keyOf(write))) {
        completed.push(write);
        continue;
      }
      const fields = new Map(parseRowObject(write.document));
      const condition = keep?.fields === "all" ? latest.get(keyOf(write))?.condition : undefined;
      for (const [name, value] of keep ? await this.kept(write, keep, latest, signal) : [])
        if (!fields.has(name)) fields.set(name, value);
      latest.set(keyOf(write), { fields });
      completed.push({ ...write, document: writeJson(fields), condition });
    }
    return completed;
  }

  /** Whether the document that `remove` would delete belongs to another row, as after two rows swapped their ids. */
  async hasOtherOwner(remove: Write, signal: AbortSignal): Promise<boolean> {
    if (!remove.owner || !this.context.config.product?.documentPath) return false;
    const fields = (await this.read([remove], signal)).get(keyOf(remove))?.fields;
    return [...remove.owner].some(([name, value]) => fields?.has(name) && textOf(fields.get(name)!) !== textOf(value));
  }

  private async kept(write: Write, keep: Keep, latest: ReadonlyMap<string, Stored>, signal: AbortSignal) {
    const { fields: names, position } = keep;
    const [own, old] = [latest.get(keyOf(write)), write.remove && latest.get(keyOf(write.remove))];
    const select = (stored: Stored | undefined): JsonObject => {
      if (!stored && names !== "all") this.warnIncomplete(names);
      return new Map([...(stored?.fields ?? [])].filter(([name]) => names === "all" || names.includes(name)));
    };
    // On redelivery, the old location may already belong to another row.
    if (!write.remove || position === undefined || !this.journal) return select(own ?? old);
    return this.journal.recall([write.index, write.id, write.remove.id, position], () => select(old ?? own), signal);
  }

  private warnIncomplete(names: readonly string[]): void {
    if (this.hasWarned) return;
    this.hasWarned = true;
    const { log, target } = this.context;
    const remedy = "unless the update is a redelivery, start from a snapshot (consume: capture_all)";
    log.warn(`an update omits ${names.join(", ")}, and ${target} has no earlier document; ${remedy}`);
  }

  async read(locations: readonly Location[], signal: AbortSignal): Promise<Map<string, Stored>> {
    const { client, config, target } = this.context;
    const template = config.product!.documentPath!;
    const found = new Map<string, Stored>();
    for (const index of new Set(locations.map((location) => location.index))) {
      const path = template.replace("{index}", () => index);
      const ids = locations.flatMap((location) => (location.index === index ? (location.id ?? []) : []));
      if (!path.includes("{id}")) {
        for (const [id, stored] of await this.multiGet(path, ids, signal)) found.set(keyOf({ index, id }), stored);
        continue;
      }
      for (const id of ids) {
        if (!isSegment(id)) throw errors.REJECTED({ target, reason: "its id cannot be used in a request path" });
        const body = this.bodyOf(await client.request({ path: path.replace("{id}", encodeURIComponent(id)), signal }));
        if (body !== undefined) found.set(keyOf({ index, id }), { fields: this.fieldsOf(body) });
      }
    }
    return found;
  }

  /** Unlike a search, a multi get also finds the documents that were not refreshed yet. */
  private async multiGet(path: string, ids: readonly string[], signal: AbortSignal): Promise<[string, Stored][]> {
    const { client, target } = this.context;
    const request = { method: "POST", path, headers: { "content-type": "application/json" }, signal };
    const body = this.bodyOf(await client.request({ ...request, body: JSON.stringify({ ids }) }));
    if (body === undefined) return [];
    const documents = at(body, "/docs");
    if (!isJsonArray(documents) || documents.length !== ids.length)
      throw errors.UNAVAILABLE({ target, reason: "the response to _mget does not have one entry per id" });
    return documents.flatMap((document, i): [string, Stored][] => {
      const reason = errorAt(document, "/error");
      if (reason && at(document, "/error/type") !== "index_not_found_exception")
        throw errors.UNAVAILABLE({ target, reason: `cannot read a document to update it: ${reason}` });
      if (at(document, "/found") !== true) return [];
      const condition = `,"if_seq_no":${at(document, "/_seq_no")},"if_primary_term":${at(document, "/_primary_term")}`;
      return [[ids[i]!, { fields: this.fieldsOf(at(document, "/_source")), condition }]];
    });
  }

  private bodyOf(response: HttpResponse): JsonValue | undefined {
    if (response.status === NOT_FOUND) return undefined;
    if (response.status < 300) return tryParse(response.body) ?? null;
    const error = this.context.client.errorFor(response);
    throw error.kind === "permanent" ? this.context.client.errorFor(response, "UNAVAILABLE") : error;
  }

  private fieldsOf(document: JsonValue | undefined): JsonObject {
    if (isJsonObject(document)) return document;
    throw errors.UNAVAILABLE(
      { target: this.context.target, reason: "the stored document, which an update must complete, is not readable" },
      { hint: "let the index store documents (_source), or set REPLICA IDENTITY FULL on the source table" },
    );
  }
}

function keyOf({ index, id }: Location): string {
  return `${index} ${id}`;
}
