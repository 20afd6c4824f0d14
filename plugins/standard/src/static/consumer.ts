import type { Template } from "@mqb/sdk";
import {
  batchOf,
  type Consumer,
  type Delivery,
  type Disposition,
  endOfInput,
  type MessageBatch,
  type Metadata,
} from "@mqb/sdk";
import { type Slab, slabBatch } from "@mqb/sdk/unstable";
import type { StaticSettings } from "./config.ts";

const DONE: Promise<void> = Promise.resolve();
const EMPTY_DELIVERY: Delivery = { batch: batchOf([]), commit: () => DONE };
const NEWLINE = Buffer.from("\n");
/** Maximum size of a slab of repeated bodies. */
const MAX_SLAB_BYTES = 4 * 1024 * 1024;
/** The largest batch; a huge `batch_size` must not fill the memory. */
const MAX_BATCH = 100_000;

/** Emits the body repeatedly. In a drain, emits one batch and ends. */
export class StaticConsumer implements Consumer {
  private readonly template: Template;
  private readonly shared: Metadata | undefined;
  private readonly once: boolean;
  private delivered: boolean;
  private readonly settled: () => void;
  private repeated: Slab | undefined;
  /** Nacked messages of the drain's batch, to be redelivered. */
  private nackedBatch: MessageBatch | undefined;

  /** `settled` is called when the drain's batch is settled; `delivered` is true if that happened before a reconnect. */
  constructor(
    template: Template,
    settings: StaticSettings,
    drain: { readonly once: boolean; readonly delivered: boolean; readonly settled: () => void },
  ) {
    this.template = template;
    const pairs = Object.entries(settings.metadata);
    this.shared = pairs.length > 0 ? new Map(pairs) : undefined;
    this.once = drain.once;
    this.delivered = drain.delivered;
    this.settled = drain.settled;
  }

  receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (signal.aborted) return Promise.resolve(EMPTY_DELIVERY);
    if (!this.once) return Promise.resolve({ batch: this.batch(Math.min(max, MAX_BATCH)), commit: () => DONE });
    const batch = this.delivered ? this.nackedBatch : this.batch(Math.min(max, MAX_BATCH));
    this.delivered = true;
    this.nackedBatch = undefined;
    if (!batch) return Promise.reject(endOfInput());
    return Promise.resolve({ batch, commit: (dispositions) => this.settle(batch, dispositions) });
  }

  async close(): Promise<void> {}

  status() {
    return { healthy: true, target: "static" };
  }

  private settle(batch: MessageBatch, dispositions: readonly Disposition[] = []): Promise<void> {
    const nacked = dispositions.flatMap(({ type }, index) => (type === "nack" ? [index] : []));
    if (nacked.length > 0) this.nackedBatch = batch.select(Uint32Array.from(nacked));
    else this.settled();
    return DONE;
  }

  private batch(size: number): MessageBatch {
    const { constant } = this.template;
    if (constant === undefined) {
      const bodies = Array.from({ length: size }, () => Buffer.from(this.template.render()));
      return slabBatch(concatBodies(bodies), undefined, this.shared);
    }
    if (this.repeated?.starts.length !== size) this.repeated = repeat(Buffer.from(constant), size);
    return slabBatch(this.repeated, undefined, this.shared);
  }
}

function repeat(body: Buffer, times: number): Slab {
  if ((body.length + 1) * times <= MAX_SLAB_BYTES) return concatBodies(new Array<Buffer>(times).fill(body));
  return { bytes: body, starts: new Uint32Array(times), ends: new Uint32Array(times).fill(body.length) };
}

/** Concatenates the bodies, newline-terminated unless one of them contains a newline. */
function concatBodies(bodies: readonly Buffer[]): Slab {
  const lines = bodies.every((body) => !body.includes(NEWLINE));
  const starts = new Uint32Array(bodies.length);
  const ends = new Uint32Array(bodies.length);
  const pieces: Buffer[] = [];
  let at = 0;
  bodies.forEach((body, i) => {
    starts[i] = at;
    ends[i] = at += body.length;
    pieces.push(body);
    if (!lines) return;
    pieces.push(NEWLINE);
    at++;
  });
  const slab = { bytes: Buffer.concat(pieces), starts, ends };
  return lines ? { ...slab, terminator: NEWLINE } : slab;
}
