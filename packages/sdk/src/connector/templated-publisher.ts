import {
  ACCEPTED,
  type Diagnostic,
  type EndpointStatus,
  failed,
  kindOf,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
  Session,
  type Side,
} from "@mqb/core/plugin";
import { once } from "../async.ts";
import { errors } from "../errors.ts";
import type { Destination } from "../template/destination.ts";
import { templateErrors } from "../template/errors.ts";
import { isTemplate } from "../template/names.ts";
import { parseTemplate } from "../template/token.ts";

const MAX_OPEN = 512;

/** Reports a destination template that is malformed or belongs to an input. */
export function checkDestination(text: string, field: string, side: Side): Diagnostic[] {
  if (!isTemplate(text)) return [];
  const error = (message: string): Diagnostic[] => [
    { level: "error", path: [field], code: templateErrors.INVALID_TOKEN.code, message },
  ];
  if (side === "input") return error(`"${field}" is the template ${text}, which only a target supports`);
  try {
    parseTemplate(text, process.env);
    return [];
  } catch (cause) {
    return error((cause as Error).message);
  }
}

export interface TemplatedPublisherOptions {
  /** Chooses the name for each message. */
  readonly destination: Pick<Destination, "resolve">;
  /** Names the sink in errors and in its status. */
  readonly target: string;
  /** Opens the sink for one name. It gets a session of its own. */
  open(name: string, context: OpenContext): Promise<Publisher> | Publisher;
}

interface Entry {
  readonly publisher: Publisher;
  readonly sends: Set<Promise<void>>;
}

/**
 * Adds destination templates to a sink that writes to one name per instance. Groups each batch by name, keeps the order
 * within a name, and closes the least recently used of more than 512 instances. A sink that can address each record
 * uses {@link Destination} directly.
 */
export class TemplatedPublisher implements Publisher {
  private readonly options: TemplatedPublisherOptions;
  private readonly context: OpenContext;
  /** In order of last use. */
  private readonly entries = new Map<string, Entry>();
  /** Starts the sends of one batch after those of the previous batch. Never rejects. */
  private dispatching: Promise<unknown> = Promise.resolve();
  private closed = false;

  constructor(options: TemplatedPublisherOptions, context: OpenContext) {
    this.options = options;
    this.context = context;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[]> {
    const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
    const groups = new Map<string, number[]>();
    for (let index = 0; index < batch.length; index++) {
      try {
        const name = this.options.destination.resolve(batch, index);
        const group = groups.get(name);
        if (group) group.push(index);
        else groups.set(name, [index]);
      } catch (error) {
        outcomes[index] = failed(error);
        if (!this.context.stopsAtFailure) continue;
        outcomes.fill(failed(errors.NOT_ATTEMPTED({ target: this.options.target })), index + 1);
        break;
      }
    }
    const started = this.dispatching.then(() => this.dispatch(batch, groups, outcomes, signal));
    this.dispatching = started;
    await Promise.all(await started);
    return outcomes;
  }

  async flush(): Promise<void> {
    await this.forAll((publisher) => publisher.flush?.());
  }

  readonly close = once(async () => {
    this.closed = true;
    await this.forAll((publisher) => publisher.close());
  });

  status(): EndpointStatus {
    const statuses = Array.from(this.entries.values(), ({ publisher }) => publisher.status?.());
    const unhealthy = statuses.find((status) => status?.healthy === false);
    return {
      healthy: !this.closed && !unhealthy,
      target: this.options.target,
      details: { open_destinations: this.entries.size },
      ...(unhealthy?.error !== undefined && { error: unhealthy.error }),
    };
  }

  private async dispatch(batch: MessageBatch, groups: Map<string, number[]>, outcomes: Outcome[], signal: AbortSignal) {
    const sends: Promise<void>[] = [];
    let failure: Outcome | undefined;
    // Open destinations go first, so that a batch with many names does not evict those that it still needs.
    const isOpen = (name: string): number => Number(this.entries.has(name));
    for (const [name, indices] of [...groups].sort(([a], [b]) => isOpen(b) - isOpen(a))) {
      let entry: Entry | undefined;
      try {
        if (!failure) entry = await this.acquire(name, signal);
      } catch (error) {
        failure = failed(this.asEnvironmentFault(error));
      }
      if (!entry) {
        for (const index of indices) outcomes[index] = failure!;
        continue;
      }
      const { publisher, sends: pending } = entry;
      const sending = sendPart(publisher, batch, indices, outcomes, signal).finally(() => pending.delete(sending));
      pending.add(sending);
      sends.push(sending);
    }
    return sends;
  }

  private async acquire(name: string, signal: AbortSignal): Promise<Entry> {
    const { entries, options } = this;
    if (this.closed) throw errors.CLOSED({ target: options.target });
    if (signal.aborted) throw errors.ABORTED({ target: options.target });
    let entry = entries.get(name);
    if (!entry) {
      if (entries.size >= MAX_OPEN) await this.evict();
      const publisher = await options.open(name, { ...this.context, session: new Session() });
      if (this.closed) {
        await publisher.close();
        throw errors.CLOSED({ target: options.target });
      }
      entry = { publisher, sends: new Set() };
    }
    entries.delete(name);
    entries.set(name, entry);
    return entry;
  }

  private async evict(): Promise<void> {
    const [name, { publisher, sends }] = this.entries.entries().next().value!;
    await Promise.all(sends);
    await publisher.flush?.();
    this.entries.delete(name);
    await publisher.close();
  }

  /** A destination that cannot be opened is never the fault of the message, and it does not end a continuous route. */
  private asEnvironmentFault(cause: unknown): unknown {
    const kind = kindOf(cause, "connection");
    if (kind === "connection" || kind === "retryable" || (kind === "config" && this.context.drain)) return cause;
    return errors.UNAVAILABLE({ target: this.options.target }, { cause });
  }

  /** Runs an operation on every open publisher, even if it fails on some. */
  private async forAll(operation: (publisher: Publisher) => Promise<void> | undefined): Promise<void> {
    const running = Array.from(this.entries.values(), async ({ publisher }) => await operation(publisher));
    for (const result of await Promise.allSettled(running)) if (result.status === "rejected") throw result.reason;
  }
}

async function sendPart(
  publisher: Publisher,
  batch: MessageBatch,
  indices: readonly number[],
  outcomes: Outcome[],
  signal: AbortSignal,
): Promise<void> {
  try {
    const part = indices.length === batch.length ? batch : batch.select(Uint32Array.from(indices));
    const results = await publisher.send(part, signal);
    if (results) for (const [at, index] of indices.entries()) outcomes[index] = results[at]!;
  } catch (error) {
    for (const index of indices) outcomes[index] = failed(error);
  }
}
