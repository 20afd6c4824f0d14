import type { HttpClient } from "@mqb/net/http-client";
import { type ConnectorContext, describeError, errors, type Outcome } from "@mqb/sdk";
import type { Api } from "./api.ts";
import type { Write } from "./convert.ts";
import type { Completed } from "./stored.ts";

type Post = (writes: readonly Write[], signal: AbortSignal) => Promise<readonly Outcome[] | undefined>;

const ONLY_CREATE = /only write ops with an op_type of create/;

/**
 * Chooses the action of each document in a bulk request of Elasticsearch. A target counts as an index until the server
 * rejects a request because it is a data stream. The server has then written none of that request, so it is sent again.
 */
export class BulkActions {
  private readonly context: ConnectorContext<Api, HttpClient>;
  private readonly post: Post;
  private readonly dataStreams = new Set<string>();

  constructor(context: ConnectorContext<Api, HttpClient>, post: Post) {
    this.context = context;
    this.post = post;
  }

  async send(writes: readonly Completed[], signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { index } = writes[0]!;
    if (!this.dataStreams.has(index)) {
      try {
        const outcomes = await this.post(writes.map(this.forIndex), signal);
        const isStream = outcomes?.every((one) => one.type === "failed" && ONLY_CREATE.test(describeError(one.error)));
        if (!isStream) return outcomes;
      } catch (error) {
        if (!ONLY_CREATE.test(describeError(error))) throw error;
      }
      this.dataStreams.add(index);
    }
    return this.post(writes.map(this.forDataStream), signal);
  }

  private readonly forIndex = (write: Completed): Write => {
    const { kind, id, condition } = write;
    if (kind === "delete") return write;
    if (!this.context.config.product!.merges || condition) return { ...write, before: action("index", id, condition) };
    return { ...write, before: `${action("update", id)}{"doc":`, after: ',"doc_as_upsert":true}' };
  };

  private readonly forDataStream = (write: Completed): Write => {
    const { config, target } = this.context;
    if (write.kind === "delete" || write.isUpdate || config.product!.merges)
      throw errors.INVALID_CONFIG(
        { target, reason: "it is a data stream, whose documents cannot be updated or deleted" },
        { hint: "write to an index, or append every message with mode: index and apply_changes: false" },
      );
    // The server would discard a new version of a row as a duplicate of the first.
    const id = write.isMutable && !config.product!.idField ? undefined : write.id;
    return { ...write, before: action("create", id) };
  };
}

function action(name: string, id: string | undefined, condition = ""): string {
  return `{"${name}":{${id === undefined ? "" : `"_id":${JSON.stringify(id)}`}${condition}}}\n`;
}
